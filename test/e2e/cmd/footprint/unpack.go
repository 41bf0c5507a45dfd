package main

import (
	"errors"
	"os"
	"slices"
)

// unpackBuffer is the size in which containerd writes the files of a layer.
const unpackBuffer = 32 << 10

// unpack writes the program as a node does. The kernel caches the linker's own output in larger pieces and maps them
// whole, so that 2 MiB which the process never touches would count as its memory.
func unpack(from, to string) error {
	program, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	for piece := range slices.Chunk(program, unpackBuffer) {
		if _, err = file.Write(piece); err != nil {
			break
		}
	}
	return errors.Join(err, file.Close())
}
