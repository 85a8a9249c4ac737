//go:build v34

package main

// The names of etcd 3.4.13, whose module has no tag: build with -tags v34 -modfile v3.4.mod.

import (
	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

type (
	Client = clientv3.Client
	Config = clientv3.Config
)

var (
	Compare    = clientv3.Compare
	Value      = clientv3.Value
	New        = clientv3.New
	OpPut      = clientv3.OpPut
	WithLease  = clientv3.WithLease
	WithPrefix = clientv3.WithPrefix
	WithRev    = clientv3.WithRev
	NewSession = concurrency.NewSession
	NewMutex   = concurrency.NewMutex
)

const ReadWrite = clientv3.PermissionType(clientv3.PermReadWrite)
