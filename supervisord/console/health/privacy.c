/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/privacy.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"

/* The issues that name an image or a client, or quote an error about the storage's content. */
static const struct naming_issue {
    enum health_code code;
    const char *summary;
} naming_issues[] = {
    {HEALTH_CODE_CLIENTS_FAILING, "clients' requests fail"},
    {HEALTH_CODE_CLIENTS_REFUSED, "clients' requests are refused"},
    {HEALTH_CODE_TAG_BROKEN, "pulls of a tag can fail"},
    {HEALTH_CODE_GC_UNFINISHED, "an interrupted garbage collection is not finished yet"},
    {HEALTH_CODE_BACKUP_FAILED, "the last backup failed"},
    {HEALTH_CODE_CACHE_UNTRIMMED, "a cache is not limited to its size"},
    {HEALTH_CODE_PROBE_IMAGE_MISSING, "the image of a probe is missing"},
};

static const char *find_summary(const char *code_name)
{
    for (size_t i = 0; i < ARRAY_SIZE(naming_issues); i++)
        if (strcmp(health_code_name(naming_issues[i].code), code_name) == 0)
            return naming_issues[i].summary;
    return NULL;
}

struct health_issue health_privacy_remove_names(const struct health_issue *issue)
{
    const char *summary = find_summary(issue->code_name);
    struct health_issue result = *issue;

    if (!summary)
        return result;
    char *example = strstr(result.message, HEALTH_PRIVACY_EXAMPLE_SEPARATOR);

    if (example)
        *example = '\0';
    else
        snprintf(result.message, sizeof(result.message), "%s", summary);
    snprintf(result.hint, sizeof(result.hint), "reghactl show health, which has the details");
    return result;
}
