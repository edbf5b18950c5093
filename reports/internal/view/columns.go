package view

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func isEmptyCell(text string) bool { return text == "" || text == Unmeasured }

// WithoutEmptyColumns returns the table without the columns in which no row has a value.
func (t Table) WithoutEmptyColumns() Table {
	kept := xslices.Filter(xslices.Indices[int](len(t.Header)), func(i int) bool {
		return slices.ContainsFunc(t.Rows, func(row []string) bool { return !isEmptyCell(row[i]) })
	})
	t.Header = xslices.Pick(t.Header, kept)
	t.Rows = xslices.Map(t.Rows, func(row []string) []string { return xslices.Pick(row, kept) })
	return t
}

// WithoutEmptyColumns is like [Table.WithoutEmptyColumns]. It keeps all columns if no row has cells.
func (g Grid) WithoutEmptyColumns() Grid {
	rows := xslices.FlatMap(g.Sections, func(s GridSection) []GridRow { return s.Rows })
	kept := xslices.Filter(xslices.Indices[int](len(g.Columns)), func(i int) bool {
		return slices.ContainsFunc(rows, func(row GridRow) bool { return len(row.Cells) > 0 && !isEmptyCell(row.Cells[i].Text) })
	})
	if len(kept) == 0 {
		return g
	}
	narrow := Grid{Columns: g.columnsAt(kept)}
	for _, section := range g.Sections {
		section.Rows = slices.Clone(section.Rows)
		for i, row := range section.Rows {
			if len(row.Cells) > 0 {
				section.Rows[i].Cells = xslices.Pick(row.Cells, kept)
			}
		}
		narrow.Sections = append(narrow.Sections, section)
	}
	return narrow
}

// columnsAt returns some of the columns. The first that is left of each group takes over its name.
func (g Grid) columnsAt(indices []int) (columns []Column) {
	var group string
	for i, column := range g.Columns {
		if column.Group != "" {
			group = column.Group
		}
		if slices.Contains(indices, i) {
			columns = append(columns, Column{Group: group, Name: column.Name})
			group = ""
		}
	}
	return columns
}
