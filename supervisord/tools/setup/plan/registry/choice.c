/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/plan/registry/choice.h"

bool setup_registry_choice_is_version_3(const struct setup_registry_facts *facts)
{
    if (!facts->has_version_3)
        return false;
    if (!facts->has_version_2)
        return true;
    return facts->has_fresh_config && !facts->continues_version_2;
}
