package compose

import "fmt"

// maxServices limits a project, whose services are compared with each other.
const maxServices = 500

func checkSize(services map[string]any) error {
	if len(services) > maxServices {
		return fmt.Errorf("the project has %d services, but the limit is %d; use a file with only those of the test", len(services), maxServices)
	}
	return nil
}
