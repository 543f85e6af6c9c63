/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Preloaded by secrets_test.py: reports whether the process could dump core, and fails. */
#include <stdio.h>
#include <sys/prctl.h>

#include <sodium.h>

int sodium_init(void)
{
    printf("dumpable %d\n", prctl(PR_GET_DUMPABLE, 0, 0, 0, 0));
    return -1;
}
