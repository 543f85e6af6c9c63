/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/secrets.h"

#include <errno.h>
#include <stdio.h>
#include <sys/prctl.h>

#include <sodium.h>

int secrets_init(void)
{
    const char *failed_step;

    /* RLIMIT_CORE would not do, because the kernel ignores it if it pipes the dump to a program. */
    if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0)
        failed_step = "disable core dumps";
    else if (sodium_init() < 0)
        failed_step = "initialize libsodium";
    else
        return 0;
    fprintf(stderr, "%s: cannot %s\n", program_invocation_short_name, failed_step);
    return -EIO;
}
