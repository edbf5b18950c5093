package command

import (
	"fmt"
	"net"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/campaign/site"
)

func (c Command) serveCommand() *cobra.Command {
	var port uint16
	command := &cobra.Command{
		Use:   "serve [DIR]",
		Short: "Browse, search and compare saved runs in a local web UI",
		Long: `Serves the runs in DIR (default: runs) as web pages until you press Ctrl-C. The server
listens only on 127.0.0.1, writes nothing, and serves no files other than reports.`,
		Example: c.example("  NAME serve\n  NAME serve rashomon-runs --port 8018"),
		Args:    operands(0, 1, "at most one directory of runs"),
		RunE: func(command *cobra.Command, args []string) error {
			dir := "runs"
			if len(args) > 0 {
				dir = args[0]
			}
			pages, err := site.New(dir)
			if err != nil {
				return failureError{fmt.Errorf("cannot open the directory of runs: %w", err)}
			}
			defer pages.Close()
			listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(port))))
			if err != nil {
				return failureError{fmt.Errorf("cannot start the server: %w; choose another --port", err)}
			}
			oneline.Fprintf(command.OutOrStdout(), "http://%s/ is serving %s; press Ctrl-C to stop\n", listener.Addr(), dir)
			if err := pages.Serve(command.Context(), listener); err != nil {
				return failureError{err}
			}
			return nil
		},
	}
	command.Flags().Uint16Var(&port, "port", 8017, "`port` to listen on, or 0 for any free port")
	return command
}
