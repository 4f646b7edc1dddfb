// SPDX-License-Identifier: Apache-2.0

package proto

var NewTxnBody = newTxnBody
