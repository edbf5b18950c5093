module example.com/paxosstore

go 1.27
