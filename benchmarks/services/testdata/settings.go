package main

import (
	"net/http"
	"time"
)

func readSetting(r *http.Request) (any, error) {
	return query[int64](`SELECT value FROM settings WHERE key = $1`, r.PathValue("key"))
}

func writeSetting(r *http.Request) (any, error) {
	upsert := `INSERT INTO settings VALUES ($1, $2, $3)
		ON CONFLICT (key) DO UPDATE SET value = $2, updated_at = $3`
	switch stage("timestamp-guard") {
	case "bug":
		upsert += ` WHERE settings.updated_at <= $3` // a delayed request must not overwrite a newer value
	case "partial":
		upsert += ` WHERE settings.updated_at - interval '30 seconds' <= $3` // allow for clock skew
	}
	return nil, exec(upsert, r.PathValue("key"), number(r, "value"), time.Now())
}
