/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/version.h"

#ifdef REGHA_HAS_BUILD_VERSION
#include <build_version.h>
#else
#define REGHA_BUILD_VERSION REGHA_VERSION
#endif

const char *version_get(void)
{
    return REGHA_BUILD_VERSION;
}
