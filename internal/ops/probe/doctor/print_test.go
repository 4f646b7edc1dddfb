// SPDX-License-Identifier: Apache-2.0

package doctor_test

import (
	"paddock/internal/cli/output"
	"paddock/internal/ops/probe/doctor"
)

func init() { doctor.Print = output.Doctor }
