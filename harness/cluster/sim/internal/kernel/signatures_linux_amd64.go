package kernel

import "golang.org/x/sys/unix"

// architectureSignatures are those of the calls that newer architectures lack.
var architectureSignatures = map[uintptr]arguments{
	unix.SYS_OPEN: {name}, unix.SYS_CREAT: {name}, unix.SYS_ACCESS: {name}, unix.SYS_MKDIR: {name}, unix.SYS_RMDIR: {name},
	unix.SYS_UNLINK: {name}, unix.SYS_CHMOD: {name}, unix.SYS_CHOWN: {name}, unix.SYS_LCHOWN: {name},
	unix.SYS_RENAME: {name, name}, unix.SYS_LINK: {name, name}, unix.SYS_SYMLINK: {name, name},
	unix.SYS_STAT: {name, output[unix.Stat_t]()}, unix.SYS_LSTAT: {name, output[unix.Stat_t]()},
	unix.SYS_READLINK:  {name, out},
	unix.SYS_MKNOD:     {name},
	unix.SYS_UTIME:     {name, input[unix.Utimbuf]()},
	unix.SYS_UTIMES:    {name, input[[2]unix.Timeval]()},
	unix.SYS_FUTIMESAT: {value, name, input[[2]unix.Timeval]()},
	unix.SYS_PIPE:      {output[[2]int32]()},
	unix.SYS_TIME:      {output[int64]()},
	unix.SYS_DUP2:      {}, unix.SYS_GETPGRP: {}, unix.SYS_INOTIFY_INIT: {},
}
