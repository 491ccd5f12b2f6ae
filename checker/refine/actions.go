package refine

// Action identifies an action of the specification Zab.tla.
type Action uint8

// The actions of Zab.tla that a step of a node can correspond to. Each has its name in the
// specification, except that Connect abbreviates ConnectAndFollowerSendCEPOCH.
const (
	UpdateLeader Action = iota
	Connect
	LeaderProcessCEPOCH
	FollowerProcessNEWEPOCH
	LeaderProcessACKEPOCH
	FollowerProcessNEWLEADER
	LeaderProcessACKLD
	FollowerProcessCOMMITLD
	LeaderProcessRequest
	LeaderBroadcastPROPOSE
	FollowerProcessPROPOSE
	LeaderProcessACK
	FollowerProcessCOMMIT
	Timeout
	Restart
	actionCount
)

// actionNames holds the name that each action has in Zab.tla.
var actionNames = [actionCount]string{
	UpdateLeader: "UpdateLeader", Connect: "ConnectAndFollowerSendCEPOCH", LeaderProcessCEPOCH: "LeaderProcessCEPOCH",
	FollowerProcessNEWEPOCH: "FollowerProcessNEWEPOCH", LeaderProcessACKEPOCH: "LeaderProcessACKEPOCH",
	FollowerProcessNEWLEADER: "FollowerProcessNEWLEADER", LeaderProcessACKLD: "LeaderProcessACKLD",
	FollowerProcessCOMMITLD: "FollowerProcessCOMMITLD", LeaderProcessRequest: "LeaderProcessRequest",
	LeaderBroadcastPROPOSE: "LeaderBroadcastPROPOSE", FollowerProcessPROPOSE: "FollowerProcessPROPOSE",
	LeaderProcessACK: "LeaderProcessACK", FollowerProcessCOMMIT: "FollowerProcessCOMMIT",
	Timeout: "Timeout", Restart: "Restart",
}

// String returns the name of the action in Zab.tla.
func (a Action) String() string { return actionNames[a] }

// Actions returns all actions of the specification Zab.tla that a node can perform, in the order of
// their constants.
func Actions() []Action {
	all := make([]Action, actionCount)
	for i := range all {
		all[i] = Action(i)
	}
	return all
}
