# For test/lint/new-files.sh, which reports only the files that are not in test/lint/old-files.txt.
version: "2"
run:
  tests: true
  allow-serial-runners: true # wait for a run in another checkout
linters:
  # Of the standard set, make lint already runs go vet in all modules, and staticcheck (with unused) in the main one.
  # new-files.sh enables staticcheck and unused for the other modules.
  default: none
  enable:
  - errcheck
  - ineffassign
  - errorlint # == or a type assertion on an error that may be wrapped
  - nilnesserr # returns an error that is nil, after checking another one
  settings:
    errorlint:
      errorf: false # %v keeps an error out of the chain on purpose
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1020, -ST1021, -ST1022, -QF*] # as in staticcheck.conf
  exclusions:
    presets: [std-error-handling] # Close, Flush, Remove and printing
issues: # without limits, so that findings in old files cannot hide those in new ones
  max-issues-per-linter: 0
  max-same-issues: 0
