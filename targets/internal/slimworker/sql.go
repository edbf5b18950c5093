//go:build !rashomon_slim || rashomon_sql

package main

import (
	"github.com/rashomon-io/rashomon/targets/mariadb"
	"github.com/rashomon-io/rashomon/targets/postgres"
)

func init() {
	add("postgres", postgres.Choices, postgres.ParseOptions, postgres.Target, nil)
	add("mariadb", mariadb.Choices, mariadb.ParseOptions, mariadb.Target, nil)
}
