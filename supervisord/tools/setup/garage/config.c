/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/garage/config.h"

#include <string.h>

#include "base/text/ascii.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/managed_store.h"

const char *setup_garage_config_validate_path(const char *path)
{
    if (path[0] != '/' || path[1] == '\0' || strstr(path, "/.") || strstr(path, "//"))
        return "must be an absolute path below /, without hidden or empty parts";
    for (const char *c = path; *c != '\0'; c++)
        if (!ascii_is_alnum_or(*c, "/._+-"))
            return "may contain only letters, digits and the characters / . _ + -";
    return NULL;
}

void setup_garage_config_format_rpc_address(const char *host, struct strbuf *text)
{
    strbuf_format(text, strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, MANAGED_STORE_RPC_PORT);
}

void setup_garage_config_format_toml(const struct setup_garage_config *config, struct strbuf *text)
{
    const char *any = strchr(config->host, ':') ? "[::]" : "0.0.0.0";

    strbuf_format(text,
                  SETUP_GARAGE_MARKER "%s"
                                      "metadata_dir = \"%s/meta\"\n"
                                      "data_dir = \"%s/data\"\n"
                                      "db_engine = \"lmdb\"\n"
                                      "data_fsync = true\n"
                                      "metadata_fsync = true\n"
                                      "metadata_auto_snapshot_interval = \"6h\"\n"
                                      "block_size = \"10MiB\"\n"
                                      "rpc_timeout_msec = 60000\n"
                                      "replication_factor = %d\n"
                                      "consistency_mode = \"consistent\"\n"
                                      "rpc_bind_addr = \"%s:%d\"\n"
                                      "rpc_public_addr = \"",
                  config->peers, config->directory, config->directory, MANAGED_STORE_COPIES, any,
                  MANAGED_STORE_RPC_PORT);
    setup_garage_config_format_rpc_address(config->host, text);
    strbuf_format(text,
                  "\"\n"
                  "rpc_secret = \"%s\"\n"
                  "[s3_api]\n"
                  "s3_region = \"" SETUP_GARAGE_REGION "\"\n"
                  "api_bind_addr = \"%s:%d\"\n"
                  "[admin]\n"
                  "api_bind_addr = \"127.0.0.1:%d\"\n"
                  "admin_token = \"%s\"\n",
                  config->rpc_secret, any, MANAGED_STORE_S3_PORT, MANAGED_STORE_ADMIN_PORT,
                  config->admin_token);
}

void setup_garage_config_format_unit(const struct setup_garage_config *config, struct strbuf *text)
{
    strbuf_format(text,
                  SETUP_GARAGE_MARKER
                  "[Unit]\n"
                  "Description=Garage, the storage of the container registry\n"
                  "After=network.target\n"
                  "RequiresMountsFor=%s\n"
                  "# Without its disk, Garage would start as a new, empty server.\n"
                  "AssertPathIsDirectory=%s/meta\n"
                  "StartLimitIntervalSec=0\n"
                  "\n"
                  "[Service]\n"
                  "User=" MANAGED_STORE_USER "\n"
                  "Environment=RUST_LOG=garage=warn\n"
                  "ExecStart=%s --config " GARAGE_TOML_PATH " server\n"
                  "Restart=always\n"
                  "RestartSec=1s\n"
                  "LimitNOFILE=65536\n"
                  "LimitCORE=0\n"
                  "ReadWritePaths=%s\n",
                  config->directory, config->directory, config->program, config->directory);
    strbuf_add(text, "CapabilityBoundingSet=\n"
                     "NoNewPrivileges=yes\n"
                     "ProtectSystem=strict\n"
                     "ProtectHome=read-only\n"
                     "PrivateDevices=yes\n"
                     "ProtectKernelTunables=yes\n"
                     "ProtectKernelModules=yes\n"
                     "ProtectKernelLogs=yes\n"
                     "ProtectControlGroups=yes\n"
                     "ProtectClock=yes\n"
                     "ProtectHostname=yes\n"
                     "RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET AF_INET6\n"
                     "RestrictNamespaces=yes\n"
                     "RestrictRealtime=yes\n"
                     "RestrictSUIDSGID=yes\n"
                     "LockPersonality=yes\n"
                     "MemoryDenyWriteExecute=yes\n"
                     "SystemCallArchitectures=native\n"
                     "SystemCallFilter=@system-service\n"
                     "SystemCallErrorNumber=EPERM\n"
                     "\n"
                     "[Install]\n"
                     "WantedBy=multi-user.target\n");
}

static bool has_line(const char *text, const char *line, size_t length)
{
    for (; *text != '\0'; text += strcspn(text, "\n"), text += *text == '\n')
        if (strcspn(text, "\r\n") == length && memcmp(text, line, length) == 0)
            return true;
    return false;
}

bool setup_garage_config_has_lines(const char *text, const char *wanted)
{
    for (; *wanted != '\0'; wanted += strcspn(wanted, "\n"), wanted += *wanted == '\n')
        if (*wanted != '\n' && !has_line(text, wanted, strcspn(wanted, "\n")))
            return false;
    return true;
}
