package comparison

import (
	"fmt"
	"html/template"
	"strings"
	"unicode/utf8"
)

// A paint is a colour by its role; page.css gives it a value for light and one
// for dark.
type paint string

// What a comparison draws.
const (
	refused paint = "max"
	stale   paint = "failed"
	lost    paint = "bad-edge"
)

const (
	chartWidth = 900
	chartNames = 170 // width of the systems' names
	fontSize   = 11
)

// An anchor is the part of a label that is placed at its position.
type anchor string

const (
	alignLeft   anchor = "start"
	alignCenter anchor = "middle"
	alignRight  anchor = "end"
)

// A canvas collects the elements of an SVG chart. Its origin is the bottom left corner,
// and its unit is the point.
type canvas struct {
	height   float64
	elements strings.Builder
}

// svg returns the chart that draw draws, with description as its accessible name.
func svg(height float64, description string, draw func(*canvas)) template.HTML {
	c := canvas{height: height}
	draw(&c)
	return template.HTML(fmt.Sprintf(
		`<svg class="chart" role="img" aria-label="%s" width="%dpt" height="%gpt" viewBox="0 0 %[2]d %[3]g" font-size="%d">%s</svg>`,
		template.HTMLEscapeString(description), chartWidth, height, fontSize, c.elements.String()))
}

// fill draws the rectangle that has these opposite corners.
func (c *canvas) fill(p paint, x1, y1, x2, y2 float64) {
	fmt.Fprintf(&c.elements, `<path d="M%.2f %.2fH%.2fV%.2fH%.2[1]fZ" style="fill:var(--%[5]s)"/>`+"\n", x1, c.height-y1, x2, c.height-y2, p)
}

func (c *canvas) line(p paint, width, x1, y1, x2, y2 float64) {
	fmt.Fprintf(&c.elements, `<path d="M%.2f %.2fL%.2f %.2f" style="stroke:var(--%s);stroke-width:%g"/>`+"\n", x1, c.height-y1, x2, c.height-y2, p, width)
}

// label draws text that is centred vertically on y.
func (c *canvas) label(at anchor, x, y float64, text string) {
	fmt.Fprintf(&c.elements, `<text x="%.2f" y="%.2f" dy=".35em" text-anchor="%s" style="fill:var(--ink)">%s</text>`+"\n",
		x, c.height-y, at, template.HTMLEscapeString(text))
}

// widthOf is the most that a label of digits or a phase's name takes, even in the wider
// font that a browser uses when it has none of those in page.css.
func widthOf(text string) float64 { return 0.65 * fontSize * float64(utf8.RuneCountInString(text)) }
