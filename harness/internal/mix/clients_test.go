package mix

import "testing"

func TestNumberOfClientsVaries(t *testing.T) {
	c := packageConfig()
	c.Fixed.Nodes = 3
	const few, many = "--concurrency 3 ", "--concurrency 36 "
	wantDrawn(t, drawAll(t, c, 200, 1, nil), []string{few, many}, nil)

	c.Fixed.Concurrency = 7
	wantDrawn(t, drawAll(t, c, 200, 1, nil), []string{"--concurrency 7 "}, []string{few, many})
}

func TestSlowCheckersGetFewClients(t *testing.T) {
	c := packageConfig()
	c.Fixed.Nodes, c.Fixed.Workload = 3, "counter"
	wantDrawn(t, drawAll(t, c, 200, 1, nil), []string{"--concurrency 3 "}, []string{"--concurrency 36 "})
}
