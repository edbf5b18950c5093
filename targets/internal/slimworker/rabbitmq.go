//go:build !rashomon_slim || rashomon_rabbitmq

package main

import "github.com/rashomon-io/rashomon/targets/rabbitmq"

func init() {
	add("rabbitmq", rabbitmq.Choices, rabbitmq.ParseOptions, rabbitmq.Target, nil)
}
