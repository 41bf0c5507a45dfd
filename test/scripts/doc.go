// Package scripts tests setup.sh and heartbeat.sh in the folder test.
package scripts
