/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/model/config.h"

#include "base/monotime.h"

#define HOURS_PER_DAY 24

/* Appends a single-quoted YAML string. A quote in the value is doubled. */
static void append_yaml_string(struct strbuf *text, const char *value)
{
    strbuf_add(text, "'");
    for (; *value; value++)
        strbuf_add_bytes(text, *value == '\'' ? "''" : value, *value == '\'' ? 2 : 1);
    strbuf_add(text, "'");
}

static void append_s3_storage(const struct setup_answers *answers, struct strbuf *text)
{
    const bool is_https = string_has_prefix(answers->minio_url, "https:");

    strbuf_add_strings(text, "  s3:\n    regionendpoint: ", answers->minio_url,
                       "\n    region: ", answers->region, "\n    bucket: ", NULL);
    append_yaml_string(text, answers->bucket);
    strbuf_add(text, "\n    accesskey: ");
    append_yaml_string(text, answers->access_key);
    strbuf_add(text, "\n    secretkey: ");
    append_yaml_string(text, answers->secret_key);
    strbuf_add_strings(text, "\n    secure: ", is_https ? "true" : "false",
                       "\n"
                       "    v4auth: true\n"
                       "    forcepathstyle: true\n"
                       "  redirect:\n"
                       "    disable: true # clients need not reach the storage\n",
                       NULL);
}

void setup_config_format_registry_yaml(const struct setup_answers *answers, struct strbuf *text)
{
    const bool uses_directory = answers->directory[0] != '\0';

    strbuf_add(
        text,
        uses_directory
            ? "# Registry configuration for storage in a directory. Identical on every node.\n"
            : "# Registry configuration for S3 storage, for docker-registry 2.8 and "
              "Distribution 3.\n"
              "# Identical on every node. Contains a secret: use mode 0640 and the "
              "registry's group.\n");
    strbuf_add(text, "version: 0.1\n"
                     "log:\n"
                     "  level: warn\n"
                     "  accesslog:\n"
                     "    disabled: true\n"
                     "storage:\n");
    if (uses_directory) {
        strbuf_add(text, "  filesystem:\n    rootdirectory: ");
        append_yaml_string(text, answers->directory);
        strbuf_add(text, "\n");
    } else {
        append_s3_storage(answers, text);
    }
    strbuf_format(text,
                  "  delete:\n"
                  "    enabled: true\n"
                  "http:\n"
                  "  addr: :%s\n"
                  "  draintimeout: 1h # longest time for a stopping registry to finish transfers\n"
                  "  http2:\n"
                  "    disabled: true # with TLS, HTTP/1.1 takes less CPU time\n"
                  "  headers:\n"
                  "    X-Content-Type-Options: [nosniff]\n",
                  answers->port);
}

void setup_config_format_regha_conf(const struct setup_answers *answers, struct strbuf *text)
{
    strbuf_add_strings(
        text,
        "# The configuration of regha, the same file on every node: regha.conf(5).\n"
        "# `reghad -t` checks it; `reghad -t --dump` prints the effective settings.\n"
        "nodes = (\n",
        NULL);
    for (size_t i = 0; i < answers->node_count; i++)
        strbuf_add_strings(text, "    { name = \"", answers->nodes[i].name, "\"; address = \"",
                           answers->nodes[i].address,
                           i + 1 < answers->node_count ? "\"; },\n" : "\"; }\n", NULL);
    strbuf_add_strings(text, ");\nvirtual_routers = ( {\n    vrid = ", answers->vrid,
                       ";\n    addresses = ( \"", answers->virtual_address,
                       "\" );\n} );\n"
                       "registries = ( " SETUP_CONFIG_REGISTRY_ENTRY " );\n",
                       NULL);
    if (answers->gateway[0] != '\0')
        strbuf_format(text,
                      "# An Active node releases the VIP if it can reach neither another node nor "
                      "this gateway.\n"
                      "policy = {\n    gateway = \"%s\";\n};\n",
                      answers->gateway);
}

unsigned setup_config_choose_gc_hour(int64_t wall_ns)
{
    return (unsigned)((wall_ns / NS_PER_HOUR + HOURS_PER_DAY / 2) % HOURS_PER_DAY);
}
