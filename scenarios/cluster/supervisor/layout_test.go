package supervisor

import "testing"

// TestPortReservations: a cluster keeps the addresses of its nodes, though none of them runs.
func TestPortReservations(t *testing.T) {
	var one, other Supervisor
	defer one.reservations.close()
	defer other.reservations.close()
	first, err := one.allocateAddresses(1, 3)
	if err != nil {
		t.Fatal(err)
	}
	second, err := other.allocateAddresses(1, 3)
	if err != nil {
		t.Fatal(err)
	}
	for i := range first {
		if first[i] == second[i] {
			t.Errorf("both have %+v", first[i])
		}
	}
	if other.reservations.reserve(first[2:]) {
		t.Errorf("%+v was taken away", first[2])
	}
	if len(other.reservations) != 3 {
		t.Errorf("%d claims are held, want 3", len(other.reservations))
	}
}
