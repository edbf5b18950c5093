package consensus

import (
	"fmt"
	"strings"
	"testing"

	hraft "github.com/hashicorp/raft"
)

func TestEachSettingChangesAValidConfig(t *testing.T) {
	configured := func(chosen map[string]string) hraft.Config {
		config := hraft.DefaultConfig()
		config.LocalID = "n1"
		if err := configure(config, chosen); err != nil {
			t.Fatal(err)
		}
		if err := hraft.ValidateConfig(config); err != nil {
			t.Errorf("%v: %v", chosen, err)
		}
		return *config
	}
	for _, setting := range Settings() {
		for i, value := range setting.Values {
			if isDefault := configured(map[string]string{setting.Name: value}) == configured(nil); isDefault != (i == 0) {
				t.Errorf("%s=%s: equal to the default configuration: %t", setting.Name, value, isDefault)
			}
		}
	}
	if err := configure(hraft.DefaultConfig(), map[string]string{"batch": "many"}); !strings.Contains(fmt.Sprint(err), "setting batch") {
		t.Errorf("batch=many: got %v", err)
	}
}
