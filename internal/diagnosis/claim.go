package diagnosis

// Claim is a PersistentVolumeClaim with the data of a member.
type Claim struct {
	Name  string
	State ClaimState
	Node  string // that could use the volume, but is not Ready or is cordoned
	Needs string // the labels of the nodes that can use the volume
}

// ClaimState says what keeps a pod from its volume. Only Lost and NodeGone speak against the data.
type ClaimState uint8

// The states of a claim.
const (
	Usable       ClaimState = iota // or unknown
	Unbound                        // it has no PersistentVolume yet
	Lost                           // its PersistentVolume no longer exists
	NodeGone                       // the volume is on one machine, which has no Node object any more
	ZoneEmpty                      // a new node could use the volume
	NodeNotReady                   // as during a reboot
	NodeCordoned
)

// String says why the claim is not usable.
func (c Claim) String() string {
	volume := "the volume of claim " + c.Name
	switch c.State {
	case Unbound:
		return "claim " + c.Name + " is not bound"
	case Lost:
		return volume + " no longer exists"
	case NodeGone, ZoneEmpty:
		return volume + " needs a node with " + c.Needs + ", and there is none"
	case NodeNotReady:
		return volume + " needs node " + c.Node + ", which is not Ready"
	case NodeCordoned:
		return volume + " needs node " + c.Node + ", which is cordoned"
	}
	return ""
}
