package coordinator

// CurrentConnections counts the connections that may end the transaction of an id.
func (c *Coordinator) CurrentConnections(id string) int {
	led, err := c.enter(id)
	if err != nil {
		return 0
	}
	defer led.Unlock()
	return len(led.connections(id).current)
}
