package runtime

import "internal/goarch"

// One of these is 1, and the other 0.
const simAMD64, simARM64 = goarch.IsAmd64, goarch.IsArm64

// The numbers of system calls. Those from 1000 on stand for calls that the architecture lacks.
const (
	simRead         = 0*simAMD64 + 63*simARM64
	simWrite        = 1*simAMD64 + 64*simARM64
	simClose        = 3*simAMD64 + 57*simARM64
	simLseek        = 8*simAMD64 + 62*simARM64
	simMmap         = 9*simAMD64 + 222*simARM64
	simMprotect     = 10*simAMD64 + 226*simARM64
	simMunmap       = 11*simAMD64 + 215*simARM64
	simBrk          = 12*simAMD64 + 214*simARM64
	simSigaction    = 13*simAMD64 + 134*simARM64
	simSigprocmask  = 14*simAMD64 + 135*simARM64
	simSigreturn    = 15*simAMD64 + 139*simARM64
	simPread        = 17*simAMD64 + 67*simARM64
	simPwrite       = 18*simAMD64 + 68*simARM64
	simReadv        = 19*simAMD64 + 65*simARM64
	simWritev       = 20*simAMD64 + 66*simARM64
	simSchedYield   = 24*simAMD64 + 124*simARM64
	simMremap       = 25*simAMD64 + 216*simARM64
	simMsync        = 26*simAMD64 + 227*simARM64
	simMincore      = 27*simAMD64 + 232*simARM64
	simMadvise      = 28*simAMD64 + 233*simARM64
	simDup2         = 33*simAMD64 + 1000*simARM64
	simNanosleep    = 35*simAMD64 + 101*simARM64
	simSetitimer    = 38*simAMD64 + 103*simARM64
	simGetpid       = 39*simAMD64 + 172*simARM64
	simConnect      = 42*simAMD64 + 203*simARM64
	simSendto       = 44*simAMD64 + 206*simARM64
	simRecvfrom     = 45*simAMD64 + 207*simARM64
	simSendmsg      = 46*simAMD64 + 211*simARM64
	simRecvmsg      = 47*simAMD64 + 212*simARM64
	simGetsockname  = 51*simAMD64 + 204*simARM64
	simGetpeername  = 52*simAMD64 + 205*simARM64
	simSetsockopt   = 54*simAMD64 + 208*simARM64
	simGetsockopt   = 55*simAMD64 + 209*simARM64
	simExecve       = 59*simAMD64 + 221*simARM64
	simFcntl        = 72*simAMD64 + 25*simARM64
	simFsync        = 74*simAMD64 + 82*simARM64
	simFdatasync    = 75*simAMD64 + 83*simARM64
	simTruncate     = 76*simAMD64 + 45*simARM64
	simFtruncate    = 77*simAMD64 + 46*simARM64
	simGettimeofday = 96*simAMD64 + 169*simARM64
	simPersonality  = 135*simAMD64 + 92*simARM64
	simPrctl        = 157*simAMD64 + 167*simARM64
	simTime         = 201*simAMD64 + 1001*simARM64
	simFutex        = 202*simAMD64 + 98*simARM64
	simClockGettime = 228*simAMD64 + 113*simARM64
	simExitGroup    = 231*simAMD64 + 94*simARM64
	simTgkill       = 234*simAMD64 + 131*simARM64
	simOpenat       = 257*simAMD64 + 56*simARM64
	simMkdirat      = 258*simAMD64 + 34*simARM64
	simFstatat      = 262*simAMD64 + 79*simARM64
	simUnlinkat     = 263*simAMD64 + 35*simARM64
	simRenameat     = 264*simAMD64 + 38*simARM64
	simLinkat       = 265*simAMD64 + 37*simARM64
	simSymlinkat    = 266*simAMD64 + 36*simARM64
	simFallocate    = 285*simAMD64 + 47*simARM64
	simAccept4      = 288*simAMD64 + 242*simARM64
	simDup3         = 292*simAMD64 + 24*simARM64
	simPreadv       = 295*simAMD64 + 69*simARM64
	simPwritev      = 296*simAMD64 + 70*simARM64
	simRecvmmsg     = 299*simAMD64 + 243*simARM64
	simSendmmsg     = 307*simAMD64 + 269*simARM64
	simRenameat2    = 316*simAMD64 + 276*simARM64
	simGetrandom    = 318*simAMD64 + 278*simARM64
	simPreadv2      = 327*simAMD64 + 286*simARM64
	simPwritev2     = 328*simAMD64 + 287*simARM64
)
