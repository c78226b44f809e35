/* Kubernetes gives every file of a volume to the pod's fsGroup, with read and write permission,
 * each time it mounts it.  That exposes nothing if the group has no other member. */
#pragma once

#include <sys/types.h>

/* Returns whether this process is in the group and no other account is: the group has no entry, or
 * it is the user's private one, with the same name and no other member.  The name must match
 * because a directory service need not list a group's members.  Reads the whole user database. */
bool node_group_is_private(gid_t group);
