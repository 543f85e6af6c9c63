/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/faults - the list of errors and warnings that involve several keys, with their messages.
 *
 * This X-macro list is included twice: check.h turns REFUSED() and WARNED() into enum constants,
 * and report.c into messages, which are printed after "is VALUE, ". A message may contain one
 * placeholder:
 *
 * - $place: the path and line of the value that this one is compared with.
 * - $value: the path and value of that other value.
 * - $node, $probe, $router: the existing name that is most similar to this value.
 */
REFUSED(DUPLICATE, "must differ from $place")
REFUSED(NODE_ADDRESS, "must differ from $place, because a VIP cannot be a node's own address")
REFUSED(NO_HOST_ADDRESS_IPV6,
        "must be a unicast host address, not ::, ::1, multicast or IPv4-mapped")
REFUSED(NO_HOST_ADDRESS,
        "must be a unicast host address from 1.0.0.0 to 223.255.255.255, outside 127.0.0.0/8")
REFUSED(NO_PEERS, "must be \"multicast\", because unicast needs at least one other node")
REFUSED(ONLY_WITNESSES,
        "must be false for at least one node, because a witness never becomes Active")
WARNED(DUPLICATE_PRIORITY,
       "should differ from $place; with equal priorities the higher IP address wins")
REFUSED(INTERVAL_STEP, "must be a multiple of \"10ms\"")
REFUSED(INTERVAL_SECONDS,
        "must be a multiple of \"1s\", because VRRP version 2 supports only whole seconds")
REFUSED(VERSION_2_IPV6,
        "must be an IPv4 address, because VRRP version 2 does not support IPv6 (RFC 3768)")
REFUSED(LINK_LOCAL_ORDER,
        "must be the first IPv6 address of its virtual router (RFC 9568 section 5.2.9)")
REFUSED(LINK_LOCAL_NO_SPACE,
        "must be a link-local address, because VRRP over IPv6 needs one as the first address and "
        "the list has no room for regha to add one")
REFUSED(DUPLICATE_PASSWORD, "must be removed, because legacy_password is also set")
REFUSED(PASSWORD_VERSION, "must be removed, because only VRRP version 2 supports a password")
WARNED(PASSWORD_WEAK,
       "should be removed once no other router needs it, because the password is sent in "
       "plain text and gives no protection")
REFUSED(NO_FAMILY,
        "must be \"multicast\", because unicast needs every node's address in each address "
        "family of the virtual router (for IPv6, set link_local)")
WARNED(NO_IPV4, "should be an IPv4 address; otherwise regha cannot identify the node's IPv4 "
                "advertisements, and accepts those of any sender while a node is unreachable")
WARNED(NO_LINK_LOCAL,
       "should be set together with the node's link_local address; otherwise IPv6 advertisements "
       "are accepted from any sender while a node is unreachable")
REFUSED(NODE_LINK_LOCAL,
        "must not be a link-local address; put a link-local address in the key link_local")
REFUSED(NOT_LINK_LOCAL, "must be an IPv6 link-local address (fe80::/10)")
WARNED(OWNER_PRIORITY,
       "should be at most 254, because 255 marks the address owner, which preempts the "
       "Active node whenever it starts")
REFUSED(UNKNOWN_NODE, "must be the name of a node$node")
REFUSED(GROUP_MISMATCH,
        "must match the first virtual router of the group, because a group has a single election")
REFUSED(GROUP_REQUIRES, "must have fewer members, because a group can require at most 64 probes")
REFUSED(GUARD_TOO_SHORT, "must be at least three times $value")
REFUSED(UNKNOWN_PROBE, "must be the name of a probe$probe")
WARNED(SHARED_REQUIRED,
       "should be a probe with scope \"local\", because a failure that affects all nodes "
       "causes no failover")
WARNED(TOO_MANY_SHARED_PROBES,
       "should be set on at most 24 probes, because heartbeats carry only 24 probe results, so the "
       "nodes cannot detect that this probe fails on just one node")
REFUSED(UNKNOWN_ROUTER, "must be the name of a virtual router$router")
REFUSED(AMBIGUOUS_ROUTER,
        "must be set to the name of a virtual router, because there is more than one")
REFUSED(DEPENDS_ON_ITSELF, "must name another probe, because a probe cannot depend on itself")
REFUSED(DEPENDENCY_CYCLE, "must not form a dependency cycle with $place")
REFUSED(URL_SCHEME_MISSING, "must begin with http://, https:// or tcp://")
REFUSED(URL_HOST, "must have a host name or an address after ://")
REFUSED(URL_BYTES, "must contain only ASCII characters and no spaces")
REFUSED(URL_PORT, "must have a port from 1 to 65535 after the host")
REFUSED(
    URL_USER,
    "must not contain a user name or password, because URLs appear in logs; set the credentials "
    "key instead")
REFUSED(URL_QUERY, "must not contain a query (?) or fragment (#)")
REFUSED(URL_PATH, "must not contain a path, because the probe type determines the path")
REFUSED(URL_NOT_HTTP, "must begin with http:// or https:// for this probe type")
REFUSED(URL_NOT_TCP, "must begin with tcp:// for a tcp probe")
REFUSED(URL_NOT_EXEC,
        "must be exec:// followed by the program's absolute path, without spaces or #")
REFUSED(ONLY_EXEC, "must be removed, because only exec probes use this key")
REFUSED(TOO_MANY_EXEC_PROBES, "must be another type, because at most 256 exec probes are allowed")
REFUSED(URL_NOT_FILE, "must be file:// followed by an absolute path for a file probe")
REFUSED(URL_NOT_PING, "must be ping:// followed by an IP address, such as \"ping://10.0.0.1\" or "
                      "\"ping://[fe80::1%eth0]\"")
REFUSED(URL_NOT_REDIS, "must be redis://host:port, or rediss://host:port for TLS")
REFUSED(ONLY_FILE, "must be removed, because only file probes use this key")
REFUSED(ONLY_MINIO, "must be removed, because only minio probes use this key")
REFUSED(ONLY_REGISTRY, "must be removed, because only registry probes use this key")
REFUSED(ONLY_HARBOR_REGISTRY,
        "must be removed, because only harbor and registry probes use this key")
REFUSED(ONLY_HTTP, "must be removed, because only http probes use this key")
REFUSED(ONLY_HTTP_S3, "must be removed, because only http and s3 probes use this key")
REFUSED(ONLY_S3, "must be removed, because only s3 probes use this key")
REFUSED(ONLY_HARBOR, "must be removed, because only harbor probes use this key")
REFUSED(NO_CREDENTIALS, "must be removed, because this probe type does not use credentials")
REFUSED(NO_TLS, "must be removed, because this probe type does not use TLS")
REFUSED(NOT_HTTPS, "must be removed, because the probe's url does not use TLS")
REFUSED(KEY_WITHOUT_CERTIFICATE, "requires cert_file to be set too")
REFUSED(S3_INCOMPLETE, "requires bucket, read_key and credentials to be set too")
REFUSED(NO_CONFIG, "must be the path of the config.yml of one of the configured registries")
REFUSED(OBJECT_FORM,
        "must contain only letters, digits, '.', '_' and '-'; an object key may also have "
        "single '/' separators")
REFUSED(HEADER_FORM, "must be \"Name\" or \"Name: value\"")
REFUSED(POINTER_FORM, "must be a JSON pointer that begins with /, such as \"/status\"")
REFUSED(VALUE_WITHOUT_JSON, "requires the key json (the JSON pointer to the value) to be set too")
REFUSED(HEAD_BODY, "must be \"GET\" to check the body, because a HEAD response has none")
REFUSED(DEBUG_URL, "must be http://host:port or https://host:port")
REFUSED(READ_FORM, "must be repository:tag, such as \"library/any:latest\", or repository@digest")
REFUSED(TIMEOUT_EXCEEDS_INTERVAL, "must be at most $value")
REFUSED(RESTART_MAX, "must be at least $value")
REFUSED(RETENTION_KEEPS_NOTHING,
        "needs keep_images, keep_last, keep_younger_than or keep_tags in its rule")
REFUSED(RETENTION_SEPARATOR,
        "must be \"-\", \"_\" or \".\", in a rule with keep_images or keep_last")
WARNED(RETENTION_SHORT_AGE,
       "but that is under an hour: m means minutes, not months; d means days, and w weeks")
REFUSED(RETENTION_PATTERN,
        "must be a name with the wildcards *, ? or [0-9], not a regular expression")
REFUSED(COMMAND_PATH, "must be an absolute path without spaces or #")
REFUSED(BUNDLE_PLACEHOLDER, "must be the file's real path; {bundle} is allowed only in command")
REFUSED(REGISTRY_USER_ROOT, "must be another user, because regha never runs a registry as root")
REFUSED(HOOK_ROOT, "must be another user, because regha never runs hooks as root")
REFUSED(ENVIRONMENT,
        "must be NAME=value, where NAME has only letters, digits and '_' and does not begin "
        "with LD_")
REFUSED(ENVIRONMENT_SECRET,
        "must be moved to environment_file, because it looks like a secret and regha.conf is "
        "not kept secret")
REFUSED(ENVIRONMENT_RESERVED,
        "must be removed, because regha controls read-only mode and upload purging itself")
REFUSED(ENVIRONMENT_OF_FILE,
        "must be set in the registry's config.yml instead, because regha reads this setting "
        "from there")
REFUSED(DUPLICATE_VARIABLE, "must not set the same variable twice")
WARNED(ENVIRONMENT_BESIDE_FILE,
       "should be set in the registry's config.yml instead, because regha reads this "
       "setting from there")
REFUSED(DUPLICATE_PORT, "must differ from $place")
WARNED(MAX_OPEN, "but is treated as 1 unless drives_per_node and drives_per_set are set")
REFUSED(DRIVES_EXCEED_SET, "must be at most $value")
REFUSED(DRIVES_INCOMPLETE, "but drives_per_node and drives_per_set must be set together")
REFUSED(ANSWER_TIMEOUT_TOO_SHORT, "must be at least twice $value")
