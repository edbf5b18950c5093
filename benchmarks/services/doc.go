// Package services measures the way from a service's bug to its fix: what trials cost, which cause a hunt names, and which
// fixes are confirmed. The service is in testdata, whose bugs.tsv lists the bugs with their triggers.
package services
