// SPDX-License-Identifier: Apache-2.0

package sim

// memberMutants are defects of lists of members.
var memberMutants = []mutant{}
