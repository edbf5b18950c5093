package secrets

import (
	"strings"
	"testing"
)

func TestIsName(t *testing.T) {
	for name := range strings.FieldsSeq(`GITHUB_TOKEN ACTIONS_RUNTIME_TOKEN DB_PASS PGPASSWORD MYSQL_PWD encryption_key AWS_SECRET_ACCESS_KEY
		STRIPE_KEY CI_JOB_JWT GH_PAT SSHPASS REDISCLI_AUTH GPG_PASSPHRASE AZURE_CREDENTIALS SENTRY_DSN DOCKER_AUTH_CONFIG --db-pass X-Api-Key`) {
		if !IsName(name) {
			t.Errorf("%s does not look secret", name)
		}
	}
	for name := range strings.FieldsSeq(`PATH HOME PWD OLDPWD KEY --key BYPASS COMPASS_URL PASSIVE SSH_AUTH_SOCK XAUTHORITY TOKEN_FILE
		PASSWORD_STORE_DIR KEYBOARD GOFLAGS GOPRIVATE JAVA_HOME LD_LIBRARY_PATH RASHOMON_TRIAL`) {
		if IsName(name) {
			t.Errorf("%s looks secret", name)
		}
	}
}

func TestShortNamesAreLearned(t *testing.T) {
	const value = "Zq9-made-up-7741"
	for text, secret := range map[string]bool{
		"encryption_key: ": true, "db_pass = ": true, "pass: ": true, "store --db-pass ": true, "consul -encrypt=": true, "privateKey: ": true,
		"bypass: ": false, "passes: ": false, "--- PASS: ": false, "key=": false, "partition_key: ": false,
	} {
		set := new(Set)
		set.Learn(text + value)
		if masked := !strings.Contains(set.Mask("got "+value), value); masked != secret {
			t.Errorf("after %q: masked is %t", text, masked)
		}
	}
}

func TestExpectedSecretIsLearnedUnderAnyName(t *testing.T) {
	const used, unused = "Zq9-made-up-7741", "Yp8-made-up-6630"
	set := new(Set)
	set.Expect([]string{"SHOP_TOKEN=" + used, "GITHUB_TOKEN=" + unused, "DB_PASS=postgres", "HOME=/home/made-up"})
	set.LearnCommand([]string{"store", "--user=postgres", "--data=/home/made-up"})
	if !set.IsEmpty() {
		t.Fatal("the Set has a secret that nothing uses")
	}
	set.LearnSetting("UPSTREAM", used)
	if got, want := set.Mask(used+" "+unused), strings.Repeat("*", len(used))+" "+unused; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
