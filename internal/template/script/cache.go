package script

import (
	"crypto/sha256"
	"fmt"
	"sync"
)

// Cache keeps results, because etcdroll reads the same script for each pod, each check and each event. The zero value
// is empty. It is safe for concurrent use.
type Cache struct {
	mutex   sync.Mutex
	entries map[[sha256.Size]byte][]cacheEntry
	bytes   int
}

// A full cache starts anew. The scripts of a real StatefulSet take a small part of it.
const (
	maxCacheBytes = 8 << 20
	maxVariants   = 8 // of one command line with different files
)

// cacheEntry holds for each host that gives the same answers.
type cacheEntry struct {
	answers map[question]answer
	result  Result
}

// Read lists the programs that the command line would start, in order, and the files that it would write. From this,
// etcdroll learns the settings of etcd. If a script starts etcd in several places, the last call is the one for the
// normal case, because scripts handle special cases first.
//
// allowed is at most Limits. The caller must not change the result.
func (c *Cache) Read(h Host, line []string, allowed Work) Result {
	key := cacheKey(h, line, allowed)
	c.mutex.Lock()
	variants := c.entries[key]
	c.mutex.Unlock() // the host may need another script for an answer
	for _, e := range variants {
		if e.holdsFor(h) {
			return e.result
		}
	}
	var e cacheEntry
	e.result, e.answers = simulate(h, line, allowed)
	bytes := e.bytes()
	if bytes > maxCacheBytes/2 {
		return e.result
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.bytes += bytes; c.entries == nil || c.bytes > maxCacheBytes {
		c.entries, c.bytes = map[[sha256.Size]byte][]cacheEntry{}, bytes
	}
	variants = c.entries[key]
	c.entries[key] = append([]cacheEntry{e}, variants[:min(len(variants), maxVariants-1)]...)
	return e.result
}

// cacheKey has the texts in hexadecimal, so that none can pass for two. Package fmt sorts the keys of a map.
func cacheKey(h Host, line []string, allowed Work) [sha256.Size]byte {
	texts := append([]string{h.Name, h.Domain, h.Dir}, line...)
	return sha256.Sum256(fmt.Appendf(nil, "%v %x %x", allowed, texts, h.Env))
}

func (e cacheEntry) holdsFor(h Host) bool {
	for q, a := range e.answers {
		if h.answer(q) != a {
			return false
		}
	}
	return true
}

// bytes estimates the memory that the entry keeps.
func (e cacheEntry) bytes() int {
	const overhead = 64 // of each text
	total := 16 * overhead
	add := func(texts ...string) {
		for _, text := range texts {
			total += overhead + len(text)
		}
	}
	addMap := func(m map[string]string) {
		for name, text := range m {
			total += overhead + len(name) + len(text)
		}
	}
	for q, a := range e.answers {
		add(q.path, a.text)
	}
	add(e.result.Scripts...)
	add(e.result.StrayFlags...)
	addMap(e.result.Files)
	for _, need := range e.result.Needs {
		add(need.Path)
	}
	for _, call := range e.result.Calls {
		add(call.Dir, call.Unread)
		add(call.Words...)
		addMap(call.Env)
		addMap(call.Files)
	}
	return total
}
