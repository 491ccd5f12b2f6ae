// Package monitors lists the monitors that belong to no product. They build on package checker, which therefore cannot.
package monitors

import (
	"quorumlab/checker/boundedcost"
	"quorumlab/checker/liveness"
	"quorumlab/checker/record"
)

// General returns the monitors that any subject may have.
func General() []record.MonitorDefinition {
	return []record.MonitorDefinition{liveness.Monitor(), boundedcost.Monitor()}
}
