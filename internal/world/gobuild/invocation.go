package gobuild

// Invocation returns the directory that this process shares with its parent and its workers, in which
// they record other things that they build only once. Like [Executable], it keeps go test from caching
// the result of the running test.
func Invocation() (string, error) {
	built.Lock()
	defer built.Unlock()
	disableTestCache()
	c, err := openCache()
	if err != nil {
		return "", err
	}
	return c.invocation, nil
}
