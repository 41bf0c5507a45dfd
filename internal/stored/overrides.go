package stored

import (
	"fmt"
	"hash/crc32"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// OverrideDigest stands for the annotation in the record, which has no room for a text of any length.
func OverrideDigest(annotations map[string]string) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(annotations[keys.AnnotationOverride])))
}
