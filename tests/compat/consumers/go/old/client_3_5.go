//go:build !v34

package main

// The names of etcd 3.5.0.

import (
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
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
