package commandline

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
)

// The exit codes after an error.
const (
	Failed        = 1
	WrongSettings = 2
)

// Finish writes the error in one line, and returns the code for it. It returns 0 without an error, and after the help.
func Finish(stderr io.Writer, program string, err error, code int) int {
	if err == nil || errors.Is(err, flag.ErrHelp) {
		return 0
	}
	fmt.Fprintln(stderr, program+": "+strings.Join(strings.Fields(err.Error()), " "))
	return code
}
