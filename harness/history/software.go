package history

import "strings"

// Software identifies an image or a program that nodes of a run have run.
type Software struct {
	// Image is the name of an image, and Program the path of an executable or a Go package. One of them is set.
	Image   string `json:"image,omitempty"`
	Program string `json:"program,omitempty"`
	// Requested is the image that the target names, if Image ran in its place.
	Requested string `json:"requested,omitempty"`
	// Version is empty if it is not known. An image's is usually its tag.
	Version string `json:"version,omitempty"`
	// Digest is an image's digest in its registry, or else its ID, or the SHA-256 of an executable.
	Digest string `json:"digest,omitempty"`
}

// String describes the software in a line, with an abbreviated digest.
func (s Software) String() string {
	text := "program " + s.Program
	if s.Image != "" {
		text = "image " + s.Image
	}
	var details []string
	if s.Version != "" {
		details = append(details, s.Version)
	}
	if s.Digest != "" {
		details = append(details, s.Digest[:min(len(s.Digest), len("sha256:")+12)])
	}
	if len(details) > 0 {
		text += " (" + strings.Join(details, ", ") + ")"
	}
	if s.Requested != "" {
		text += " in place of " + s.Requested
	}
	return text
}
