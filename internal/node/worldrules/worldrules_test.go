package worldrules

import (
	"strings"
	"testing"
)

func TestChoose(t *testing.T) {
	platforms := []Platform{
		{"linux", "amd64"}, {"linux", "arm64"}, {"linux", "riscv64"},
		{"darwin", "amd64"}, {"darwin", "arm64"}, {"darwin", "riscv64"},
		{"windows", "amd64"}, {"windows", "arm64"}, {"windows", "386"},
	}
	// Each want has a letter for each platform: the world's first, in upper case if there is a reason, or - for an error.
	for _, test := range []struct {
		target      Target
		asked, want string
	}{
		{Target{Package: true, Simulate: true}, "", "ssP PPP PPP"},
		{Target{Package: true}, "", "ppp ppp ppp"},
		{Target{Package: true}, Sim, "ss- --- ---"},
		{Target{Package: true, Own: Sim}, "", "ss- --- ---"},
		{Target{Package: true, Own: Sim}, Process, "ppp ppp ppp"},
		{Target{Package: true, Simulate: true, Own: Process}, "", "ppp ppp ppp"},
		{Target{Package: true, Simulate: true, Obstacle: "a step"}, "", "PPP PPP PPP"},
		{Target{Package: true, Simulate: true, Addresses: "a port"}, "", "ssN NNN NNN"},
		{Target{Package: true, Containable: true, Simulate: true, Addresses: "a port"}, "", "ssN DDD DDD"},
		{Target{Package: true, Containable: true, Simulate: true, Ports: true}, "", "ssP DDD DDD"},
		{Target{Package: true, Containable: true, Simulate: true}, "", "ssP PPP PPP"},
		{Target{Package: true, Containable: true, Ports: true}, Process, "ppp ppp ppp"},
		{Target{Separate: true, Containable: true, Ports: true}, "", "ppp DDD DDD"},
		{Target{Separate: true, Ports: true}, "", "ppp ppp ppp"},
		{Target{Package: true, Own: Netns}, "", "nnn --- ---"},
		{Target{Package: true}, Docker, "ddd ddd ddd"},
		{Target{Package: true}, "kubernetes", "--- --- ---"},
		{Target{Main: true, Simulate: true}, "", "sss PPP PPP"},
		{Target{Main: true}, Sim, "sss --- ---"},
		{Target{Simulate: true}, "", "sss sss sss"},
		{Target{}, Sim, "sss sss sss"},
		{Target{Separate: true, Simulate: true}, "", "ppp ppp ppp"},
		{Target{Separate: true, Addresses: "a port"}, "", "NNN NNN NNN"},
		{Target{Separate: true}, Sim, "s-- --- ---"},
		{Target{Separate: true, ImageOnly: true}, Sim, "s-- --- ---"},
		{Target{Separate: true, Contain: true}, "", "ddd ddd ddd"},
		{Target{Separate: true, ImageOnly: true, Simulate: true}, "", "ddd ddd ddd"},
		{Target{Separate: true, ImageOnly: true}, "kubernetes", "kkk kkk kkk"},
		{Target{Separate: true, ImageOnly: true}, Process, "--- --- ---"},
		{Target{Separate: true, ImageOnly: true, Own: "custom"}, "", "ccc ccc ccc"},
	} {
		for i, p := range platforms {
			world, reason, err := p.Choose(test.target, test.asked)
			got := "-"
			if err == nil {
				got = world[:1]
			}
			if reason != "" {
				got = strings.ToUpper(got)
			}
			if want := string(test.want[i+i/3]); got != want {
				t.Errorf("%v, %+v, asked for %q: got %q, %q, %v; want %s", p, test.target, test.asked, world, reason, err, want)
			}
		}
	}
}

func TestContainerIsSuggestedWhereItHelps(t *testing.T) {
	for p, want := range map[Platform]bool{{"darwin", "arm64"}: true, {"darwin", "amd64"}: true, {"linux", "riscv64"}: false} {
		_, reason, _ := p.Choose(Target{Package: true, Simulate: true}, "")
		if !strings.HasPrefix(reason, p.OS+"/"+p.Arch+" cannot simulate") || strings.Contains(reason, "install.md#on-a-mac") != want {
			t.Errorf("%v: the reason is %q", p, reason)
		}
	}
}
