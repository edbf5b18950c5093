#!/bin/sh
# slapd.sh ID DIRECTORY runs one of three OpenLDAP providers, each of which replicates from the other two.
set -eu
id=$1
cd "$2"

{
  cat <<EOF
include /etc/ldap/schema/core.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload syncprov
serverID $id
allow update_anon
access to * by * write
sizelimit unlimited

database mdb
directory $PWD
maxsize 1073741824
suffix o=test
rootdn o=test
index objectClass,cn,entryCSN,entryUUID eq
EOF
  # The defaults take hours to notice a broken link and to reconnect.
  for peer in 1 2 3; do
    [ "$peer" = "$id" ] || cat <<EOF
syncrepl rid=$peer provider=ldap://n$peer searchbase=o=test type=refreshAndPersist
  retry="1 +" keepalive=1:2:1 network-timeout=1 timeout=2
EOF
  done
  cat <<EOF
mirrormode on
overlay syncprov
EOF
} >slapd.conf

# All nodes start from the same root entry, as if restored from one backup.
[ -e data.mdb ] || slapadd -f slapd.conf -w <<EOF
dn: o=test
objectClass: organization
entryUUID: 00000000-0000-1000-8000-000000000000
entryCSN: 20200101000000.000000Z#000000#001#000000
EOF

ulimit -n 1024 # slapd allocates memory for every possible connection
exec slapd -f slapd.conf -d none
