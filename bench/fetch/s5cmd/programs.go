//go:build programs

// Package programs names what this module exists to build, so that its go.sum covers it.
package programs

import _ "github.com/peak/s5cmd/v2"
