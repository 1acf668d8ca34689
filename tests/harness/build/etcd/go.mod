module dynamod.test/etcd

go 1.27.0

require go.etcd.io/etcd/server/v3 v3.6.16
