package supervisor

import "testing"

// TestClaims: a cluster keeps the addresses of its nodes, though none of them runs.
func TestClaims(t *testing.T) {
	var one, other Supervisor
	defer one.claims.close()
	defer other.claims.close()
	first, err := one.place(1, 3)
	if err != nil {
		t.Fatal(err)
	}
	second, err := other.place(1, 3)
	if err != nil {
		t.Fatal(err)
	}
	for i := range first {
		if first[i] == second[i] {
			t.Errorf("both have %+v", first[i])
		}
	}
	if other.claims.take(first[2:]) {
		t.Errorf("%+v was taken away", first[2])
	}
	if len(other.claims) != 3 {
		t.Errorf("%d claims are held, want 3", len(other.claims))
	}
}
