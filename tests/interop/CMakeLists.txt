# SPDX-License-Identifier: GPL-2.0-or-later
# Real programs of others in network namespaces; needs root.
add_test(NAME lab/interop COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/run.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(lab/interop PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;plain" COST 60)
