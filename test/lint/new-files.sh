#!/usr/bin/env bash
# Runs ShellCheck and golangci-lint on each file that is not in old-files.txt. pulumi/eslint.config.mjs reads that list too.
#
# old-files.txt names the sources of commit c3e97f3, which are older than these linters. It is a file because a checkout
# may have no history. Remove a line to have that file checked, and never add one.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$(pwd -P) old=test/lint/old-files.txt

new_files() {
  find . \( -name '.?*' ! -name .ci -o -name node_modules -o -path ./dist \) -prune -o -type f \( "$@" \) -print |
    cut -c3- | sort | { grep -vxFf $old || (($? == 1)); }
}

module_of() {
  local dir=$1
  until [[ -e $dir/go.mod ]]; do dir=$(dirname "$dir"); done
  echo "$dir"
}

# lint_module MODULE PACKAGE...: golangci-lint reads whole packages, so the findings in their old files are dropped
# afterwards. Any other output is a failure, and so is a file that does not compile.
lint_module() {
  local module=$1 more=() findings
  shift
  [[ $module == . ]] || more=('--enable=staticcheck,unused') # in the main module, make lint runs staticcheck itself
  echo "golangci-lint: $# packages in $module"
  findings=$(cd "$root/$module" && "$golangci_lint" run --config="$root/.golangci.yaml" \
    ${more[@]+"${more[@]}"} --issues-exit-code=0 --path-mode=abs --show-stats=false \
    --output.text.print-issued-lines=false --output.text.colors=false "$@") || return
  # A cached finding has the path of the checkout in which it was found first, so only the end of a path counts.
  awk -F: 'function is_old(path) { while (!(path in old) && sub("^[^/]*/", "", path)) {} return path in old }
    NR == FNR { old[$0]; next } NF && (!is_old($1) || /\(typecheck\)$/) { print; found = 1 } END { exit found }' \
    $old - <<<"${findings//"$root/"/}"
}

failed=0
scripts=$(new_files -name '*.sh' -o -path './.ci/*' -o -path './test/kind/bin/*')
echo "shellcheck: $(wc -l <<<"$scripts") scripts"
xargs test/with.sh shellcheck shellcheck <<<"$scripts" || failed=1

golangci_lint=$(go tool -C tools -n golangci-lint) # builds it, and prints its path
dirs=$(new_files -name '*.go' ! -path '*/testdata/*' | xargs -n1 dirname | sort -u)
pairs=$(for dir in $dirs; do echo "$(module_of "$dir") $root/$dir"; done)
modules=$(cut -d' ' -f1 <<<"$pairs" | sort -u)
for module in $modules; do
  packages=()
  while read -r owner dir; do
    if [[ $owner == "$module" ]]; then packages+=("$dir"); fi
  done <<<"$pairs"
  lint_module "$module" "${packages[@]}" || failed=1
done
exit $failed
