module example.com/raftstore

go 1.27
