package command

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// pages is the URL of the documentation, which an installed binary does not include.
const pages = "https://github.com/rashomon-io/rashomon/blob/main/docs/"

// A listing is everything that list can print.
type listing struct {
	Targets   []listedTarget     `json:"targets"`
	Workloads []catalog.Workload `json:"workloads"`
	Faults    catalog.Faults     `json:"faults"`
	Worlds    []catalog.World    `json:"worlds"`
	Anomalies []catalog.Anomaly  `json:"anomalies"`

	command string
	// transactional names the transaction workloads, which share a table column.
	transactional []string
}

type listedTarget struct {
	catalog.Target
	// Workloads are those that the target's client supports.
	Workloads []string `json:"workloads"`
	// UnknownWorkloads could not be checked, because the client needs a running cluster.
	UnknownWorkloads []string `json:"unknown_workloads,omitempty"`
}

// A listTopic is an argument of list.
type listTopic struct {
	name string
	// opensClients is set if the topic says which workloads each target supports.
	opensClients bool
	data         func(listing) any
	print        func(listing, io.Writer)
}

var listTopics = []listTopic{
	{"targets", true, func(l listing) any { return l.Targets }, listing.printTargets},
	{"workloads", true, func(l listing) any { return l.Workloads }, listing.printWorkloads},
	{"faults", false, func(l listing) any { return l.Faults }, listing.printFaults},
	{"worlds", false, func(l listing) any { return l.Worlds }, listing.printWorlds},
	{"anomalies", false, func(l listing) any { return l.Anomalies }, listing.printAnomalies},
}

func (c Command) listCommand() *cobra.Command {
	names := xslices.Map(listTopics, func(topic listTopic) string { return topic.name })
	command := &cobra.Command{
		Use:   "list [" + strings.Join(names, "|") + "]",
		Short: "List targets, workloads, faults, worlds and anomalies",
		Long: `Prints an overview of what can be tested. With a topic, it prints the details:
the options and planted bugs of each target, what each workload detects, which worlds
can inject each fault, what each world needs, or what each anomaly means.`,
		Example: c.example(`  NAME list
  NAME list faults
  NAME list targets --json`),
		ValidArgs: names,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && !slices.Contains(names, args[0]) {
				return fmt.Errorf("cannot list %q; choose one of %s", strings.Join(args, " "), strings.Join(names, ", "))
			}
			return nil
		},
		RunE: func(command *cobra.Command, args []string) error {
			topic := listTopic{opensClients: true, data: func(l listing) any { return l }, print: listing.printOverview}
			if len(args) == 1 {
				topic = listTopics[slices.Index(names, args[0])]
			}
			all, err := c.listing(command.Context(), topic.opensClients)
			if err != nil {
				return failureError{err}
			}
			outputOf(command).document = topic.data(all)
			topic.print(all, command.OutOrStdout())
			return nil
		},
	}
	printsResult(command, "the list")
	return command
}

func (c Command) listing(ctx context.Context, withTargets bool) (listing, error) {
	faults, err := catalog.FaultsOf(c.Families...)
	if err != nil {
		return listing{}, err
	}
	all := listing{Targets: []listedTarget{}, Faults: faults, Worlds: catalog.Worlds, Anomalies: catalog.Anomalies(), command: c.Name}
	for _, workload := range c.workloads() {
		all.Workloads = append(all.Workloads, catalog.WorkloadOf(workload.Name()))
		if workloadtable.Of(workload.Name()).Model.Has(history.Transact) {
			all.transactional = append(all.transactional, workload.Name())
		}
	}
	if !withTargets {
		return all, nil
	}
	for _, system := range c.Targets {
		target, err := harness.ParseTarget(c.Targets, system.Name)
		if err != nil {
			return listing{}, err
		}
		listed := listedTarget{Target: catalog.TargetOf(system), Workloads: []string{}}
		for _, workload := range c.workloads() {
			switch lack, known := harness.Serves(ctx, target, workload); {
			case lack != nil:
			case known:
				listed.Workloads = append(listed.Workloads, workload.Name())
			default:
				listed.UnknownWorkloads = append(listed.UnknownWorkloads, workload.Name())
			}
		}
		all.Targets = append(all.Targets, listed)
	}
	return all, nil
}

// A worldDiagnosis is what doctor found out about one world on this machine.
type worldDiagnosis struct {
	World  string           `json:"world"`
	Faults []faultDiagnosis `json:"faults"`
	// Package says whether the simulation has run a Go package: "yes", "no: REASON" or "not tried".
	Package string `json:"package,omitempty"`
}

type faultDiagnosis struct {
	Fault     cluster.Fault `json:"fault"`
	Supported bool          `json:"supported"`
	Reason    string        `json:"reason,omitempty"`
}

func (c Command) doctorCommand() *cobra.Command {
	var quick bool
	command := &cobra.Command{
		Use:   "doctor",
		Short: "Check which faults this machine can inject",
		Long: `Probes each world and prints what it can do on this machine, with the reason for
anything that it cannot. This may briefly start a container and, if RASHOMON_IMAGE is
set, a pod. An unavailable fault does not change the exit code.

  cut, delay, rate   partition, delay or throttle the links between nodes
  loss               drop, reorder, duplicate or corrupt packets
  client             inject faults between clients and nodes
  kill, pause        kill or pause a whole node
  signal             kill or pause one process of a node
  clock, disk        inject clock or disk faults
  version            restart a node with another version
  package            run a Go main package as a node of the simulation

For the last, it builds a small server and runs a trial of it. The first time, that
compiles for minutes, which the first simulated run then need not do.`,
		Example: c.example("  NAME doctor\n  NAME doctor --quick --json"),
		Args:    cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			ctx, out, progress := command.Context(), command.OutOrStdout(), command.ErrOrStderr()
			var all []worldDiagnosis
			for _, world := range allWorlds {
				diagnosis, err := diagnose(ctx, world, out, progress)
				if err != nil {
					return err
				}
				if world.Name() == worldrules.Sim {
					if diagnosis.Package = diagnosePackage(ctx, quick, progress); ctx.Err() != nil {
						return context.Cause(ctx)
					}
					fmt.Fprintf(out, "  package  %s\n", diagnosis.Package)
				}
				all = append(all, diagnosis)
			}
			outputOf(command).document = all
			return nil
		},
	}
	command.Flags().BoolVar(&quick, "quick", false, "compile nothing, and so do not try a simulated package")
	printsResult(command, "the results")
	return command
}

// diagnoseWorld probes every fault of a world. It fails only if ctx ends.
func diagnoseWorld(ctx context.Context, world cluster.World, progress io.Writer) (worldDiagnosis, error) {
	defer live.To(progress).Time("world "+world.Name(), "probing, %.0f s …")()
	diagnosis := worldDiagnosis{World: world.Name()}
	for _, fault := range worlds.Faults {
		result := faultDiagnosis{Fault: fault, Supported: true}
		if err := world.Supports(ctx, fault); err != nil {
			if ctx.Err() != nil {
				return worldDiagnosis{}, err
			}
			result.Supported, result.Reason = false, err.Error()
		}
		diagnosis.Faults = append(diagnosis.Faults, result)
	}
	return diagnosis, nil
}

// diagnose probes a world and prints the result as text.
func diagnose(ctx context.Context, world cluster.World, out, progress io.Writer) (worldDiagnosis, error) {
	fmt.Fprintf(out, "world %s\n", world.Name())
	diagnosis, err := diagnoseWorld(ctx, world, progress)
	previous := ""
	for _, result := range diagnosis.Faults {
		answer := "no: " + result.Reason
		switch {
		case result.Supported:
			answer = "yes"
		case result.Reason == previous:
			answer = "no (same reason)"
		}
		previous = result.Reason
		fmt.Fprintf(out, "  %-8s %s\n", result.Fault, answer)
	}
	return diagnosis, err
}
