// SPDX-License-Identifier: Apache-2.0

// Package recipes tests that paddock/zk/recipes shares its znodes with Curator and
// kazoo. It is run by interop/run recipes.
package recipes
