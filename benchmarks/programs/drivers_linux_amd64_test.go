package programs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// checkSuite runs the Antithesis suite of testdata in a world, as it is and with an assertion that fails.
func checkSuite(t *testing.T, world string, run func(p project, line string, patterns ...string)) {
	t.Helper()
	p := newProject(t)
	p.run("init antithesis/compose.yml", "Antithesis suite")
	line := "run -v antithesis/faulttest.yaml --seed 1 --warmup 500ms --duration 2s --recovery 500ms --nemesis pause:for=100ms:every=500ms --world " + world
	run(p, line, "PASS: the drivers' own checks", "the moon is blue", "not linearizability")
	t.Setenv("EXPECT", "something else")
	p.run(line, "FAIL: .*assertion failed", "the record is in the log")
}

func TestAntithesisSuiteInSimulation(t *testing.T) {
	testtier.Nightly(t, "simulates images")
	checkSuite(t, "sim", project.repeat)
}

func TestAntithesisSuiteInDocker(t *testing.T) {
	testtier.RealTime(t, "runs containers")
	checkSuite(t, "docker", func(p project, line string, patterns ...string) { p.run(line, patterns...) })
}

func TestSimulatedImporter(t *testing.T) {
	testtier.Nightly(t, "simulates Redis and shell scripts")
	p := newProject(t, "redis-server", "redis-cli")
	p.must(os.CopyFS(filepath.Join(p.dir, "importer"), os.DirFS("../../examples/importer")))
	const line = "run importer/redis.yaml --world sim --seed 1 --rate 2 --warmup 500ms --duration 2s --recovery 500ms --nemesis "
	p.repeat(line+"kill:for=100ms:every=1s", "FAIL: .*check failed", `imported \d+ records, found \d+`)
	p.run(line+"pause:for=100ms:every=1s", "PASS: the drivers' own checks")
}
