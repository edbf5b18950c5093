package fromfile

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

// A rollback undoes changes of rows, and nothing else. A sequence keeps its value, a session keeps its advisory locks,
// and MySQL's CALL and TRUNCATE may commit. A function may do any of that, so only known ones count as undone.

var (
	// sqlText matches strings, quoted names and comments, whose words are no part of the statement.
	sqlText = lazy.Regexp("(?s)'[^']*'|\"[^\"]*\"|`[^`]*`|--[^\n]*|/\\*.*?\\*/")
	// rowStatement matches a single statement that reads or changes rows.
	rowStatement = lazy.Regexp(`^\s*(select|insert|update|delete|replace|merge|with|values|table)\b[^;]*;?\s*$`)
	// columnList matches a name before a list of columns, which looks like a call.
	columnList = lazy.Regexp(`\b(into|as|with|recursive|insert|replace)\s+[\w.]+\s*\(|,\s*\w+\s*\([\w\s,]*\)\s*as\s*\(`)
	// sequenceUse matches the forms that advance a sequence without a call.
	sequenceUse = lazy.Regexp(`\bnext\s+value\b|\.nextval\b`)
	sqlCall     = lazy.Regexp(`([\w.$]+)\s*\(`)
)

// harmlessCalls are the keywords that may precede a parenthesis, and the functions that change nothing.
var harmlessCalls = strings.Fields(`
	all and any array as between by case cast conflict distinct else except exists filter from group having in insert intersect is join
	key lateral like limit not offset on or over returning row select set some then union using value values when where
	char decimal numeric varbinary varchar
	abs array_agg array_append array_cat array_length array_position array_remove array_to_string avg bool_and bool_or cardinality
	ceil char_length clock_timestamp coalesce concat concat_ws convert count extract find_in_set floor generate_series greatest
	group_concat if ifnull json_agg json_array json_array_append json_arrayagg json_extract json_set jsonb_agg jsonb_set least left
	length lower max md5 min mod now nullif pg_sleep position rand random rank repeat replace right round row_count row_number sleep
	split_part string_agg string_to_array substr substring sum to_json to_jsonb trim unnest upper`)

// isUndone reports whether a rollback is certain to leave nothing of a statement.
func isUndone(statement string) bool {
	words := sqlText().ReplaceAllStringFunc(strings.ToLower(statement), func(text string) string {
		if isComment := text[0] == '-' || text[0] == '/'; isComment {
			return " "
		}
		return "quoted"
	})
	if !rowStatement().MatchString(words) || sequenceUse().MatchString(words) {
		return false
	}
	for _, call := range sqlCall().FindAllStringSubmatch(columnList().ReplaceAllString(words, ",("), -1) {
		if !slices.Contains(harmlessCalls, call[1]) {
			return false
		}
	}
	return true
}
