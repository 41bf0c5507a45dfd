package fault

import "syscall"

// FreezeControllers stops the controller manager until thaw is called, so that each status stays as it is.
func FreezeControllers() (thaw func() error, err error) {
	return func() error { return signal(controllerManager, syscall.SIGCONT) }, signal(controllerManager, syscall.SIGSTOP)
}
