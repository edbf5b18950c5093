package imagefiles

import (
	"strconv"
	"strings"
	"time"
)

// An index is indexVersion, a line with the digest of the rest, and fields: NUMBER: or LENGTH:BYTES.
// JSON would take several times as long to read, and would change names that are not UTF-8.
const indexVersion = "rashomon image 2\n"

func encode(image *Image) []byte {
	c := codec{output: &strings.Builder{}}
	c.image(image)
	return []byte(indexVersion + digest(c.output.String()) + "\n" + c.output.String())
}

func decode(index string) (*Image, error) {
	index, known := strings.CutPrefix(index, indexVersion)
	sum, fields, _ := strings.Cut(index, "\n")
	if !known || sum != digest(fields) {
		return nil, errDamaged
	}
	c, image := codec{input: fields}, &Image{}
	c.image(image)
	if c.failed || c.input != "" {
		return nil, errDamaged
	}
	return image, nil
}

// A codec writes fields if it has an output, and otherwise reads them.
type codec struct {
	output *strings.Builder
	input  string
	failed bool
}

func (c *codec) image(i *Image) {
	for _, field := range []*string{&i.ID, &i.User, &i.WorkDir, &i.StopSignal} {
		text(c, field)
	}
	for _, field := range []*[]string{&i.Entrypoint, &i.Cmd, &i.Env, &i.Volumes, &i.Health.Command} {
		list(c, field, text)
	}
	for _, field := range []*time.Duration{&i.Health.Timeout, &i.Health.StartPeriod, &i.Health.Interval} {
		number(c, field)
	}
	number(c, &i.Health.Retries)
	list(c, &i.Ports, number)
	list(c, &i.Files, func(c *codec, f *File) {
		text(c, &f.Path)
		text(c, &f.Target)
		text(c, &f.Contents)
		number(c, &f.Mode)
		number(c, &f.UID)
		number(c, &f.GID)
		number(c, &f.Size)
		number(c, &f.Modified)
	})
}

func number[T int | ~int64 | uint32](c *codec, n *T) {
	if c.output != nil {
		c.output.WriteString(strconv.FormatInt(int64(*n), 10) + ":")
		return
	}
	digits, rest, _ := strings.Cut(c.input, ":")
	parsed, err := strconv.ParseInt(digits, 10, 64)
	*n, c.input, c.failed = T(parsed), rest, c.failed || err != nil
}

func (c *codec) length(n int) int {
	number(c, &n)
	if c.output == nil && (n < 0 || n > len(c.input)) {
		n, c.failed = 0, true
	}
	return n
}

func text(c *codec, s *string) {
	n := c.length(len(*s))
	if c.output != nil {
		c.output.WriteString(*s)
	} else {
		*s, c.input = c.input[:n], c.input[n:]
	}
}

func list[T any](c *codec, items *[]T, item func(*codec, *T)) {
	if n := c.length(len(*items)); n != len(*items) {
		*items = make([]T, n)
	}
	for i := range *items {
		item(c, &(*items)[i])
	}
}
