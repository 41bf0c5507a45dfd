// Package plan is the command kubectl etcdroll plan.
package plan
