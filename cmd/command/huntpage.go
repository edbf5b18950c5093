package command

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/reports"
)

// writePage writes the result as HTML in dir. The path is empty if there is nothing to add to the summary
// and no earlier page to replace.
func (f findings) writePage(dir string) (path string, err error) {
	path = filepath.Join(dir, reports.HuntFile)
	if _, err := os.Stat(path); err != nil && len(f.Findings) == 0 && f.Code == nil && f.UndecidedDir+f.NotRunDir == "" {
		return "", nil
	}
	page := reports.Findings{
		Title: "Hunt: " + f.Target, Lines: strings.Split(strings.TrimSpace(f.Summary()), "\n"),
		AsClaimed: f.Conformance(), Reason: f.reason(),
	}
	for _, finding := range f.Findings {
		group := reports.Group{
			Title: f.headline(finding), Sentence: finding.Violation.Sentence, Dir: finding.Dir, Smaller: finding.ShrunkDir,
			Notes: []string{"Last fault before the violation: " + lastFaults(finding)}, Commands: []string{finding.Command, f.shrinkCommand(finding)},
		}
		for _, other := range finding.Others {
			group.Notes, group.Others = append(group.Notes, "Also seen as "+other.Title()), append(group.Others, other.Dir)
		}
		page.Groups = append(page.Groups, group)
	}
	if f.UndecidedDir != "" {
		page.Groups = append(page.Groups, reports.Group{Title: "The first inconclusive trial", Dir: f.UndecidedDir})
	}
	if f.NotRunDir != "" {
		page.Groups = append(page.Groups, reports.Group{Title: "The first trial that could not be run", Dir: f.NotRunDir})
	}
	if f.Code != nil && len(f.Code.Functions) > 0 {
		page.Groups = append(page.Groups, reports.Group{Title: "The largest functions that never ran", Notes: f.Code.Functions})
	}
	if f.Code != nil && len(f.Code.ErrorPaths) > 0 {
		page.Groups = append(page.Groups, reports.Group{Title: "The largest error paths that never ran", Notes: f.Code.ErrorPaths})
	}
	return path, page.Write(path)
}
