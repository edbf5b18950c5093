package harness

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/node/aging"
)

// A Setting is a tuning parameter of a system, such as a batch size, a snapshot threshold or a
// timeout. The system must keep its claim with every combination of values. Hunts choose the values
// at random for each seed, because extreme ones make rare code paths common.
type Setting struct {
	// Name consists of letters, digits and underscores. Nodes read the value from
	// cluster.Place.Settings under this name.
	Name string
	// Values are the values that hunts choose from. The first is the default. Put the most demanding
	// one second, because some seeds of an unmodified server use the second value of every setting.
	Values []string
}

// DefaultSyncTime is the default of Trial.SyncTime, and MaxSyncTime is its limit.
const (
	DefaultSyncTime = time.Millisecond
	MaxSyncTime     = time.Minute
)

var settingName = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// ResolveSettings returns the value of each of the target's Settings: the chosen one, or else its
// default. A chosen value need not be one of the setting's Values. It is an error to choose a
// setting that the target does not declare.
func (t Target) ResolveSettings(chosen map[string]string) (map[string]string, error) {
	values := map[string]string{}
	for _, setting := range t.Settings {
		switch _, duplicate := values[setting.Name]; {
		case !settingName.MatchString(setting.Name):
			return nil, fmt.Errorf("invalid setting name %q (want letters, digits and underscores)", setting.Name)
		case duplicate:
			return nil, fmt.Errorf("the setting %s is declared twice", setting.Name)
		case len(setting.Values) == 0:
			return nil, fmt.Errorf("the setting %s has no values; list them with the default first", setting.Name)
		}
		values[setting.Name] = setting.Values[0]
	}
	for _, name := range slices.Sorted(maps.Keys(chosen)) {
		if _, declared := values[name]; !declared {
			if len(values) == 0 {
				return nil, fmt.Errorf("unknown setting %q: %s has no settings", name, t)
			}
			return nil, fmt.Errorf("unknown setting %q (available: %s)", name, strings.Join(slices.Sorted(maps.Keys(values)), ", "))
		}
		values[name] = chosen[name]
	}
	if len(values) == 0 {
		return nil, nil
	}
	return values, nil
}

// resolveSettings validates ValueSize, SyncTime and Settings, and adds the default of each missing setting.
func (t *resolver) resolveSettings() (err error) {
	if _, err := NewValueCodec(t.ValueSize); err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	if t.SyncTime < 0 || t.SyncTime > MaxSyncTime {
		return fmt.Errorf("trial: invalid sync time %v (want a positive duration of at most %v)", t.SyncTime, MaxSyncTime)
	}
	if t.Settings, err = t.Target.ResolveSettings(t.Settings); err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	t.selectSettings()
	return nil
}

// selectSettings restores the defaults of the unusual settings that an inspected replay leaves out.
func (t *resolver) selectSettings() {
	keeps := t.args.Inspection.KeepsSetting
	if t.Age > 0 && !keeps("age", "disks that had stored "+plural.Count(t.Age, "write")) {
		t.Age, t.args.Aging = 0, aging.Plan{}
	}
	if t.ValueSize > 0 && !keeps("value-size", "values of "+plural.Count(t.ValueSize, "byte")) && t.Age == 0 { // old disks have that size
		t.ValueSize = 0
	}
	if t.SyncTime > DefaultSyncTime && !keeps("sync-time", "syncs that take "+t.SyncTime.String()) {
		t.SyncTime = 0
	}
	for _, s := range t.Target.Settings {
		if value := t.Settings[s.Name]; value != s.Values[0] && !keeps("set "+s.Name, "the setting "+s.Name+"="+value) {
			t.Settings[s.Name] = s.Values[0]
		}
	}
}
