package command

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/targets/images"
)

func (c Command) imagesCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "images [IMAGE|TARGET…]",
		Short: "Pull or build the container images that targets need",
		Long: `Pulls the given images, or the images of the given targets, so that later trials start
without a download. Without arguments, it pulls the images of all targets. If no
registry is reachable, it builds an equivalent image locally where it can.`,
		Example: c.example(`  NAME images
  NAME images redis:7
  NAME images etcd:version=3.5.2 postgres:failover=patroni`),
		ValidArgsFunction: c.completeTarget,
		RunE: func(command *cobra.Command, names []string) error {
			if len(names) == 0 {
				var err error
				if names, err = c.images(); err != nil {
					return failureError{err}
				}
			}
			engine, err := docker.Client(command.Context())
			if err != nil {
				return failureError{err}
			}
			defer engine.Close()
			progress := live.To(command.ErrOrStderr())
			documents := []imageDocument{}
			for _, name := range names {
				untold := progress.Time(name, "%.0f s so far …")
				wanted, image := name, ""
				target, err := c.target(name)
				if err == nil {
					all, _ := programs.OfRoles(target, docker.World().Name()) // Without an image, the name is tried as one.
					own := xslices.Distinct(xslices.FilterMap(all, func(p cluster.Program) (string, bool) { return p.Container.Image, p.Container.Image != "" }))
					for _, other := range own[min(1, len(own)):] {
						if _, err := images.Ensure(command.Context(), engine, other, progress); err != nil {
							untold()
							return failureError{err}
						}
					}
					wanted = cmp.Or(cmp.Or(own...), name)
				}
				if err == nil && target.Install != nil {
					err = target.Install(command.Context(), docker.World().Name(), func(step string) { fmt.Fprintln(progress, step) })
				} else {
					image, err = images.Ensure(command.Context(), engine, wanted, progress)
				}
				untold()
				if err != nil {
					return failureError{err}
				}
				if image != "" {
					fmt.Fprintf(command.OutOrStdout(), "%-32s %s\n", name, image)
				}
				documents = append(documents, imageDocument{Name: name, Image: image})
			}
			outputOf(command).document = documents
			return nil
		},
	}
	printsResult(command, "the images")
	return command
}

// images are those that the systems' nodes are run from in containers, each once.
func (c Command) images() (names []string, err error) {
	for _, system := range c.Targets {
		target, err := harness.ParseTarget(c.Targets, system.Name)
		if err != nil {
			return nil, err
		}
		if target.Install != nil { // which gets its image, or builds it
			names = append(names, system.Name)
			continue
		}
		program, err := programs.First(target, docker.World().Name())
		if err != nil {
			return nil, fmt.Errorf("cannot determine the image of %s: %w", system.Name, err)
		}
		if program.Container.Image != "" && !slices.Contains(names, program.Container.Image) {
			names = append(names, program.Container.Image)
		}
	}
	return names, nil
}
