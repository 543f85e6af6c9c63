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
REFUSED(NODE_ADDRESS, "must differ from $place, which is a node's own")
REFUSED(NO_HOST_ADDRESS_IPV6,
        "must be the address of one host: not ::, ::1, ff00::/8 or an IPv4 one within IPv6")
REFUSED(NO_HOST_ADDRESS,
        "must be the address of one host, 1.0.0.0 to 223.255.255.255 but not 127.0.0.0/8")
REFUSED(NO_PEERS, "must be \"multicast\": there is no other node to send to")
REFUSED(ONLY_WITNESSES, "must be false for one node at least, else none is Active")
WARNED(DUPLICATE_PRIORITY, "should differ from $place: of two equal ones the greater address wins")
REFUSED(INTERVAL_STEP, "must be a multiple of \"10ms\"")
REFUSED(INTERVAL_SECONDS, "must be a multiple of \"1s\", for version 2 of VRRP counts seconds")
REFUSED(VERSION_2_IPV6, "must be an IPv4 address: version 2 of VRRP knows no other (RFC 3768)")
REFUSED(LINK_LOCAL_ORDER,
        "must be the first IPv6 address of its virtual router (RFC 9568 section 5.2.9)")
REFUSED(LINK_LOCAL_NO_SPACE,
        "must be a link-local address: one comes first, and these leave no room for a derived one")
REFUSED(DUPLICATE_PASSWORD, "must be left out: legacy_password is given")
REFUSED(PASSWORD_VERSION, "must be left out: version 3 of VRRP has no password, only version = 2")
WARNED(PASSWORD_WEAK,
       "should be left out once no old router needs it: it is sent in clear with every advert, "
       "and protects nothing")
REFUSED(
    NO_FAMILY,
    "must be \"multicast\": not every node has an address of each family of the virtual router, "
    "over IPv6 a link_local one")
WARNED(NO_IPV4,
       "should be an IPv4 address: while one node has none, adverts over IPv4 are accepted from "
       "any sender as long as a node is silent")
WARNED(NO_LINK_LOCAL,
       "should come with link_local: while one node has none, adverts over IPv6 are accepted from "
       "any sender as long as a node is silent")
REFUSED(NODE_LINK_LOCAL, "must not be link-local, which says nothing without an interface")
REFUSED(NOT_LINK_LOCAL, "must be in fe80::/10")
WARNED(OWNER_PRIORITY,
       "should be at most 254: 255 says that this node owns the addresses, so that it takes them "
       "from the Active node whenever it starts")
REFUSED(UNKNOWN_NODE, "must be the name of a node$node")
REFUSED(GROUP_MISMATCH,
        "must be what the first virtual router of the group has: they have one election")
REFUSED(GROUP_REQUIRES,
        "must be that of fewer virtual routers: what they require is more than 64 probes")
REFUSED(GUARD_TOO_SHORT, "must be at least three times $value (guard >= 3 * advert_interval)")
REFUSED(UNKNOWN_PROBE, "must be the name of a probe$probe")
WARNED(SHARED_REQUIRED,
       "should be a probe of scope \"local\": what all nodes share moves no address")
WARNED(TOO_MANY_SHARED_PROBES,
       "should be that of at most 24 probes: other nodes hear of no more, so that none can tell "
       "that this one fails on a single node")
REFUSED(UNKNOWN_ROUTER, "must be the name of a virtual router$router")
REFUSED(AMBIGUOUS_ROUTER, "must name one of the virtual routers, for there are several")
REFUSED(DEPENDS_ON_ITSELF, "must be another probe")
REFUSED(DEPENDENCY_CYCLE, "must not be one that depends on this probe, as $place says")
REFUSED(URL_SCHEME_MISSING, "must begin with http://, https:// or tcp://")
REFUSED(URL_HOST, "must have a host name or an address after ://")
REFUSED(URL_BYTES, "must be of ASCII characters without spaces")
REFUSED(URL_PORT, "must have a port, 1 to 65535, after the host")
REFUSED(URL_USER, "must have no user or password in it, for it is shown")
REFUSED(URL_QUERY, "must end after the port, without ? and #")
REFUSED(URL_PATH, "must end after the port: the path comes from the type")
REFUSED(URL_NOT_HTTP, "must begin with http:// or https://: it is no tcp probe")
REFUSED(URL_NOT_TCP, "must begin with tcp://: it is a tcp probe")
REFUSED(URL_NOT_EXEC, "must be exec:// and the absolute path of a program without blanks and #")
REFUSED(ONLY_EXEC, "must be left out: it belongs to an exec probe")
REFUSED(TOO_MANY_EXEC_PROBES, "must be another type: there may be 256 exec probes")
REFUSED(URL_NOT_FILE, "must be file:// and an absolute path: it is a file probe")
REFUSED(URL_NOT_PING, "must be ping:// and an address, no name, as in \"ping://10.0.0.1\" or "
                      "\"ping://[fe80::1%eth0]\": it is a ping probe")
REFUSED(URL_NOT_REDIS, "must be redis://host:port, or rediss: with TLS: it is a redis probe")
REFUSED(ONLY_FILE, "must be left out: it belongs to a file probe")
REFUSED(ONLY_MINIO, "must be left out: it belongs to a minio probe")
REFUSED(ONLY_REGISTRY, "must be left out: it belongs to a registry probe")
REFUSED(ONLY_HTTP, "must be left out: it belongs to an http probe")
REFUSED(ONLY_HTTP_S3, "must be left out: it belongs to an http or an s3 probe")
REFUSED(ONLY_S3, "must be left out: it belongs to an s3 probe")
REFUSED(ONLY_HARBOR, "must be left out: it belongs to a harbor probe")
REFUSED(NO_CREDENTIALS, "must be left out: this type of probe shows no credentials")
REFUSED(NO_TLS, "must be left out: this type of probe speaks no TLS")
REFUSED(NOT_HTTPS, "must be left out: its url has no TLS")
REFUSED(KEY_WITHOUT_CERTIFICATE, "must come with a cert_file")
REFUSED(S3_INCOMPLETE, "must come with bucket, read_key and credentials")
REFUSED(NO_CONFIG, "must be the config of a registry")
REFUSED(OBJECT_FORM,
        "must be of letters, digits, '.', '_' and '-', a key also of single '/' within")
REFUSED(HEADER_FORM, "must be \"Name\" or \"Name: value\"")
REFUSED(POINTER_FORM, "must begin with /, as in \"/status\"")
REFUSED(VALUE_WITHOUT_JSON, "must come with json, which says where it is")
REFUSED(HEAD_BODY, "must be \"GET\": the answer to HEAD has no body")
REFUSED(DEBUG_URL, "must be http://host:port or https://host:port")
REFUSED(READ_FORM, "must be repository:tag, as in \"library/any:latest\", or repository@digest")
REFUSED(TIMEOUT_EXCEEDS_INTERVAL, "must be at most $value (timeout <= interval)")
REFUSED(RESTART_MAX, "must be at least $value (first <= max)")
REFUSED(RETENTION_KEEPS_NOTHING, "needs keep_last, keep_younger_than or keep_tags in its rule")
REFUSED(RETENTION_PATTERN,
        "must be a name with the wildcards *, ? or [0-9], not a regular expression")
REFUSED(COMMAND_PATH, "must be an absolute path without blanks and #")
REFUSED(BUNDLE_PLACEHOLDER, "must name the file itself: {bundle} is for commands")
REFUSED(REGISTRY_USER_ROOT, "must be another user: a registry never runs as root")
REFUSED(HOOK_ROOT, "must be another user: no hook ever runs as root")
REFUSED(ENVIRONMENT,
        "must be NAME=value, with a name of letters, digits and '_' that does not begin with LD_")
REFUSED(ENVIRONMENT_SECRET,
        "must be in environment_file: this file is no place for a secret, and is shown")
REFUSED(ENVIRONMENT_RESERVED,
        "must be left out: regha itself says what is read-only and who purges")
REFUSED(ENVIRONMENT_OF_FILE,
        "must be written into the registry's own configuration, where regha reads it, too")
REFUSED(DUPLICATE_VARIABLE, "must differ from a name before")
WARNED(ENVIRONMENT_BESIDE_FILE,
       "should be written into the registry's own configuration, where regha reads it, too")
REFUSED(DUPLICATE_PORT, "must differ from $place")
WARNED(MAX_OPEN, "counts as 1 as long as drives_per_node and drives_per_set are not given")
REFUSED(DRIVES_EXCEED_SET, "must be at most $value (of a node <= of a set)")
REFUSED(DRIVES_INCOMPLETE, "must come with its counterpart: drives_per_node and drives_per_set")
REFUSED(ANSWER_TIMEOUT_TOO_SHORT, "must be at least twice $value")
