package script

import (
	"hash/maphash"
	"iter"
	"slices"

	"k8s.io/utils/ptr"
)

// table is a map whose copies share their memory. The simulation copies the state of the shell at each branch, and
// compares the copies afterwards. With a Go map, both would take longer with each variable. The zero value is empty.
type table[V any] struct{ root *node[V] }

// node is a part of a trie over the hashes of the names. It never changes. Only the last level has entries.
type node[V any] struct {
	children [fanOut]*node[V]
	entries  []entry[V]
}

type entry[V any] struct {
	name  string
	value V
}

// The trie has 4096 leaves, about as many as a script can have variables.
const fanOut, levels = 8, 4

var seed = maphash.MakeSeed()

func (t table[V]) lookup(name string) (value V, found bool) {
	n, hash := t.root, maphash.String(seed, name)
	for level := 0; level < levels && n != nil; level++ {
		n, hash = n.children[hash%fanOut], hash/fanOut
	}
	if n != nil {
		for _, e := range n.entries {
			if e.name == name {
				return e.value, true
			}
		}
	}
	return value, false
}

func (t table[V]) get(name string) V {
	value, _ := t.lookup(name)
	return value
}

func (t *table[V]) put(name string, value V) {
	t.root = t.root.with(maphash.String(seed, name), levels, name, entry[V]{name, value})
}

func (t *table[V]) remove(name string) {
	if _, found := t.lookup(name); found {
		t.root = t.root.with(maphash.String(seed, name), levels, name)
	}
}

// with returns a copy of n that has the replacement, if any, instead of the entry with this name.
func (n *node[V]) with(hash uint64, levelsLeft int, name string, replacement ...entry[V]) *node[V] {
	c := ptr.Deref(n, node[V]{})
	if levelsLeft == 0 {
		others := slices.DeleteFunc(slices.Clone(c.entries), func(e entry[V]) bool { return e.name == name })
		c.entries = append(others, replacement...)
	} else {
		c.children[hash%fanOut] = c.children[hash%fanOut].with(hash/fanOut, levelsLeft-1, name, replacement...)
	}
	return &c
}

// all yields the entries as they are now, so the loop may change the table.
func (t table[V]) all() iter.Seq2[string, V] { return t.notSharedWith(table[V]{}) }

// notSharedWith yields each entry that other may lack or have with another value, and a few that are equal.
func (t table[V]) notSharedWith(other table[V]) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) { t.root.visit(other.root, yield) }
}

func (n *node[V]) visit(other *node[V], yield func(string, V) bool) (goOn bool) {
	if n == nil || n == other {
		return true
	}
	for _, e := range n.entries {
		if !yield(e.name, e.value) {
			return false
		}
	}
	others := ptr.Deref(other, node[V]{}).children
	for i, child := range n.children {
		if !child.visit(others[i], yield) {
			return false
		}
	}
	return true
}

// differences lists the names with different values in a and b, some twice. A missing entry has the zero value.
func differences[V any](a, b table[V], equal func(V, V) bool) (names []string) {
	for _, pair := range [][2]table[V]{{a, b}, {b, a}} {
		for name, value := range pair[0].notSharedWith(pair[1]) {
			if !equal(value, pair[1].get(name)) {
				names = append(names, name)
			}
		}
	}
	return names
}
