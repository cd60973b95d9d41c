#!/usr/bin/env bash
# Runs the function $1 of Kubernetes' test/cmd in the current directory. cmd_suite.py provides the cluster and $HOME.
set -o errexit -o nounset -o pipefail
selected=$1
source hack/lib/init.sh
source hack/lib/test.sh
source test/cmd/legacy-script.sh

kube::util::ensure-gnu-sed
export KUBE_TEMP=$HOME CONTEXT=test ALLOW_SKEW=true KUBE_JUNIT_REPORT_DIR=$HOME/junit
SUPPORTED_RESOURCES=("*")

# With WHAT=selected, runTests sets the variables that all tests use and calls only this function.
run_selected_tests() {
  # In a complete run of the suite, this function inherits an empty namespace from the one before it.
  [[ $selected != run_kubectl_create_kustomization_directory_tests ]] || create_and_use_new_namespace
  "$selected"
}
WHAT=selected runTests
echo "cmd_driver: $selected passed"
