package rollout

import "time"

// Hold is what only the trigger knows about a rollout: it sees all StatefulSets, and has the flags of the installation.
// A hold can forbid steps, and never allows one. The record keeps it, so that it also binds the events of others.
type Hold struct {
	RequireApproval bool   `json:"requireApproval,omitempty"` // a missing approval approves nothing
	WaitsFor        string `json:"waitsFor,omitempty"`        // NAMESPACE/NAME of a StatefulSet that comes first
	MaxRolling      int    `json:"maxRolling,omitempty"`      // the limit that is reached; 0 if WaitsFor has a lower wave
	Awaited         bool   `json:"awaited,omitempty"`         // a later wave waits for the end of this rollout
}

// Schedule is what the settings say about the time of a restart. The zero value allows any time.
type Schedule struct {
	Opens      time.Time // the next opening of a window, in its time zone; zero if a restart may begin now
	LastMember LastMemberHold

	// NextEnds is when the next window that is not open yet will close. Only messages need it, so only the plugin has it.
	NextEnds time.Time
}

// LastMemberHold is the setting holdBeforeLastMember. An approval also ends a hold for a time.
type LastMemberHold struct {
	After    time.Duration // how long the other members must have been up
	Approval bool
}

// String is the value of the setting.
func (h LastMemberHold) String() string {
	switch {
	case h.Approval:
		return "approval"
	case h.After > 0:
		return h.After.String()
	}
	return ""
}

// HeldDrains are the drains that have asked since the rollout began its last step. The next step forgets them, so a tool
// that has given up delays the rollout only once.
type HeldDrains struct {
	PodUIDs []string `json:"podUIDs,omitempty"`

	// AwaitedSince is when the rollout could have gone on. It is zero until then.
	AwaitedSince time.Time `json:"awaitedSince,omitzero"`

	// Permitted has the UIDs of the pods that have got several permissions and are still there. Something else, such as another
	// webhook, may keep their tool from using it. Each request renews Eviction.At, so PermittedSince has the first time.
	Permitted      []string  `json:"permitted,omitempty"`
	PermittedSince time.Time `json:"permittedSince,omitzero"`
}
