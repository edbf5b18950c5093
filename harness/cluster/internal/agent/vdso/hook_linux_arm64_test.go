package vdso

import (
	"bytes"
	_ "embed"
	"encoding/binary"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

//go:embed testdata/guarded.c
var guardedC string

// Only some kernels guard their vDSO with BTI, so the test guards a copy.
func TestLandingPads(t *testing.T) {
	testtier.Full(t, "compiles a C program")
	program := buildC(t, "guarded", guardedC)
	own, err := ownImage()
	if err != nil {
		t.Fatal(err)
	}
	function := own.entries[0] - jumpOffset(own.right[own.entries[0]-jumpSize:])
	call := func(firstInstruction uint32) ([]byte, error) {
		right := withoutPadding(own.right)
		binary.LittleEndian.PutUint32(right[function:], firstInstruction)
		i, err := newImage(right)
		if err != nil {
			t.Fatal(err)
		}
		copy(i.patched[i.area+slotsOffset:], slot{Offset: int64(time.Hour), Since: [12]int64{1}}.bytes())
		cmd := exec.Command(program, strconv.Itoa(function))
		cmd.Stdin = bytes.NewReader(i.patched)
		return cmd.Output()
	}
	for _, pad := range landingPads {
		output, err := call(pad)
		if err != nil {
			t.Fatalf("after %#x: %v", pad, err)
		}
		skew := time.Duration(number(t, string(output))) * time.Second
		if skew.Round(time.Hour) != time.Hour {
			t.Errorf("after %#x, the clock is wrong by %v, want 1h", pad, skew)
		}
	}
	if os.Getenv(guestVariable) != "" { // That processor is known to have BTI.
		const nop = 0xd503201f
		if _, err := call(nop); err == nil || !strings.Contains(err.Error(), "illegal instruction") {
			t.Errorf("a call without a landing pad: %v, want SIGILL", err)
		}
	}
}
