package keystore

import (
	"encoding/asn1"
	"fmt"
	"math/big"
)

// maxIterations limits the sum of the iteration counts in a PKCS12 file, as Java limits each. The library
// has no limit, and a file is also read while handshakes wait for it.
const maxIterations = 5_000_000

// maxDepth is deeper than any iteration count lies in a PKCS12 file.
const maxDepth = 24

// checkIterations returns an error if deriving the keys of a PKCS12 file would take too long.
func checkIterations(data []byte) error {
	if countIterations(data, maxDepth) > maxIterations {
		return fmt.Errorf("the file asks for more than %d iterations to derive its keys; export it again with fewer", maxIterations)
	}
	return nil
}

// countIterations returns the sum of the iteration counts in a series of DER values, or a number above
// maxIterations. In every algorithm of PKCS12, the count is an integer that directly follows the salt.
// Counts within encrypted parts are not seen, but only somebody who has the password can put them there.
func countIterations(der []byte, depth int) (sum int64) {
	for followsSalt := false; len(der) > 0 && depth > 0; {
		var value asn1.RawValue
		var err error
		if der, err = asn1.Unmarshal(der, &value); err != nil {
			break
		}
		isOctets := value.Tag == asn1.TagOctetString // The library takes a salt of any class.
		switch {
		case value.Class == asn1.ClassUniversal && value.Tag == asn1.TagInteger && followsSalt:
			count := new(big.Int).SetBytes(value.Bytes)
			if count.Cmp(big.NewInt(maxIterations)) > 0 {
				return maxIterations + 1
			}
			sum += count.Int64()
		case value.IsCompound, isOctets && isSequence(value.Bytes):
			sum += countIterations(value.Bytes, depth-1)
		}
		followsSalt = isOctets
	}
	return sum
}

// isSequence reports whether der begins with a complete sequence, which random bytes rarely do.
func isSequence(der []byte) bool {
	var value asn1.RawValue
	_, err := asn1.Unmarshal(der, &value)
	return err == nil && value.Tag == asn1.TagSequence
}
