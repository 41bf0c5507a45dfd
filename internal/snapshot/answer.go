package snapshot

// Answer is Yes, No, or Unknown when the value could not be read. Unknown never counts as
// Yes.
type Answer uint8

// The three values of an Answer.
const (
	Unknown Answer = iota
	No
	Yes
)
