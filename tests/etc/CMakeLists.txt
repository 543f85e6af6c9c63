# SPDX-License-Identifier: GPL-2.0-or-later
# Preloaded by secrets_test.py.
add_library(failing_sodium MODULE failing_sodium.c)
