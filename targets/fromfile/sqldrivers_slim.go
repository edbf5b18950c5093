//go:build rashomon_slim && !rashomon_sql

package fromfile

import "github.com/rashomon-io/rashomon/internal/build/slim"

func (*asker) openDatabase(string) (connection, error) { return connection{}, slim.SQL.Missing() }

func sqlError(error) string { return "" }
