// This program is the first process of an emulated machine. It runs the command in /command.json, and turns the machine off.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

func main() {
	fmt.Println("guest: result:", run())
	fmt.Println(syscall.Reboot(syscall.LINUX_REBOOT_CMD_POWER_OFF))
}

func run() error {
	for dir, kind := range map[string]string{"/proc": "proc", "/sys": "sysfs", "/dev": "devtmpfs"} {
		if err := errors.Join(os.MkdirAll(dir, 0o750), syscall.Mount(kind, dir, kind, 0, "")); err != nil {
			return err
		}
	}
	var command struct {
		Dir       string
		Args, Env []string
	}
	text, err := os.ReadFile("/command.json")
	if err := errors.Join(err, json.Unmarshal(text, &command), os.MkdirAll(command.Dir, 0o750), os.MkdirAll("/tmp", 0o750)); err != nil {
		return err
	}
	child := exec.Cmd{Path: command.Args[0], Args: command.Args, Env: command.Env, Dir: command.Dir, Stdout: os.Stdout, Stderr: os.Stderr}
	return child.Run()
}
