// Package reference contains small models whose exact state counts are known from TLC and
// Stateright. They show whether package explore counts correctly, and serve as its benchmarks.
//
// Each model, except CapStrategies, transcribes the published specification that its comment names,
// and counts steps as that specification's checker does. TLC generates one successor for each way
// to satisfy an action, for example for each quorum, and includes stuttering steps. Stateright
// ignores deliveries that neither change the receiver's state nor send a message, except on ordered
// networks, where the message is consumed.
//
// The models share no code with the protocol implementations, so they cannot share their bugs.
package reference
