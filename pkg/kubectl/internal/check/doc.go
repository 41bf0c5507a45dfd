// Package check has the finding that adopt and doctor report.
package check
