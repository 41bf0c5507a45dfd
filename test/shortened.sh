#!/usr/bin/env bash
# shortened.sh FOLDER...: prints the arguments with which go test runs each test below the folders that -short changes.
# Those are the tests that call testing.Short. If other code calls it, such as a helper, they are all tests of its package.
set -euo pipefail

# callers FILE prints the name of the test around each call, or "other". gofmt ends each function with a } in column 1.
callers() {
  awk '/^func / { name = $2; sub(/\(.*/, "", name) }
    /testing\.Short/ { print (name ~ /^Test/ && name != "TestMain" ? name : "other") }
    /^}/ || /^func .*}$/ { name = "" }' "$1"
}

tests_of_package() { sed -nE 's/^func ((Test|Fuzz|Example)[[:alnum:]_]*)\(.*/\1/p' "$1"/*_test.go; }

files=$(grep -rlF --include='*_test.go' testing.Short "$@")
tests=$(for file in $files; do
  names=$(callers "$file")
  if grep -qx other <<<"$names"; then tests_of_package "${file%/*}"; else echo "$names"; fi
done | sort -u | paste -sd'|' -)
packages=$(xargs -n1 dirname <<<"$files" | sort -u | xargs)
echo "-run ^($tests)\$ $packages"
