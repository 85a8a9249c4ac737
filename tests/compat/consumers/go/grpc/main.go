// Calls the backends of grpc_peer.py at the target in its argument, without retries. Prints a line
// for each call: the answer, or FAILED and why.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	_ "google.golang.org/grpc/xds"
)

type text struct{}

func (text) Name() string                { return "text" }
func (text) Marshal(any) ([]byte, error) { return nil, nil }
func (text) Unmarshal(data []byte, into any) error {
	*into.(*string) = string(data)
	return nil
}

func main() {
	channel, err := grpc.NewClient(os.Args[1], grpc.WithDisableRetry(),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	for ; ; time.Sleep(50 * time.Millisecond) {
		var line string
		call, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		if err := channel.Invoke(call, "/web/Who", "", &line, grpc.ForceCodec(text{})); err != nil {
			line = "FAILED " + err.Error()
		}
		cancel()
		fmt.Println(line)
	}
}
