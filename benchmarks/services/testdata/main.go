// Command service is a small HTTP service over PostgreSQL or Redis, with the ten
// planted bugs of bugs.tsv. Each has an incomplete fix (partial) and a correct one (right).
package main

import (
	"flag"
	"log"
	"net/http"
)

var (
	listen   = flag.String("listen", "", "address to listen on")
	store    = flag.String("store", "", "URL of PostgreSQL, or address of Redis")
	spool    = flag.String("spool", "", "file for members that Redis may not have yet")
	bugName  = flag.String("bug", "none", "name of the planted bug")
	bugStage = flag.String("stage", "bug", "bug, partial or right")
)

// stage returns the stage of the named bug. Every bug but the selected one is fixed.
func stage(name string) string {
	if name == *bugName {
		return *bugStage
	}
	return "right"
}

func main() {
	flag.Parse()
	if err := connect(*store); err != nil {
		log.Fatal(err)
	}
	if stage("write-behind") != "right" {
		startFlusher()
	}
	route("GET /views", readViews)
	route("POST /views/{n}", addViews)
	route("GET /accounts", readBalances)
	route("POST /transfers/{from}/{to}/{amount}", transfer)
	route("GET /settings/{key}", readSetting)
	route("PUT /settings/{key}/{value}", writeSetting)
	route("GET /likes", readLikes)
	route("POST /likes/{n}", addLikes)
	route("GET /members", readMembers)
	route("POST /members/{member}", addMember)
	route("GET /prices/{key}", readPrice)
	route("PUT /prices/{key}/{value}", writePrice)
	route("POST /jobs/{queue}/{job}", enqueue)
	route("DELETE /jobs/{queue}", dequeue)
	route("POST /locks/{key}/{owner}", acquire)
	route("DELETE /locks/{key}/{owner}", release)
	route("POST /orders", newOrderNumber)
	log.Fatal(http.ListenAndServe(*listen, nil))
}
