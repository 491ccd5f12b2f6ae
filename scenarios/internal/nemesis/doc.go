// Package nemesis injects the faults of a scenario, like the nemesis of Jepsen. It is the only
// code that interprets a timeline, so a scenario means the same in the simulator, in
// the model checker and on real processes.
//
// A [Nemesis] plays a timeline. It resolves roles such as "leader" to nodes when their entry is
// due, schedules the end of each temporary fault, and passes the resulting [sim.Fault] values to
// a [Backend]. It also acts as the operator who requests membership changes and leadership
// transfers.
//
// In a timeline that is anchored to events, the nemesis also watches the run. It fires each entry
// when its event comes, has package claims check the narration, and reports both in a [Playback].
//
// [PlanSearch] divides a timeline between the simulator and the model checker.
//
// Everything random is drawn from named streams of the run's seed. Changing the order of the
// draws changes the run that a recorded seed produces.
package nemesis
