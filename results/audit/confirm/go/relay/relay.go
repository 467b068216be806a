// Package relay runs relay.py, which must be in the working directory.
package relay

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
)

type Relay struct {
	Address string
	input   io.Writer
	output  *bufio.Scanner
}

// Check ends the program if a step that prepares the experiment has failed.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func Start(server string) *Relay {
	command := exec.Command("python3", "relay.py", server)
	command.Stderr = os.Stderr
	input, err := command.StdinPipe()
	Check(err)
	output, err := command.StdoutPipe()
	Check(err)
	Check(command.Start())
	r := &Relay{input: input, output: bufio.NewScanner(output)}
	r.Address = "127.0.0.1:" + r.readLine()
	return r
}

func (r *Relay) Arm(fault, pattern string) {
	fmt.Fprintln(r.input, fault, pattern)
	fmt.Println(r.readLine())
}

func (r *Relay) AwaitInjection() {
	fmt.Println(r.readLine())
}

func (r *Relay) readLine() string {
	if !r.output.Scan() {
		log.Fatal("relay.py has exited")
	}
	return r.output.Text()
}
