package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/IBM/sarama"
)

// total is the sum of the amounts in a partition before the offset next.
type total struct{ sum, next int64 }

func totalsFile(partition int32) string { return filepath.Join(dir, fmt.Sprint("totals-", partition)) }

// loadTotal returns the newest of the totals in a file. So a member that has lost the partition does no harm.
func loadTotal(path string) (newest total, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return newest, nil
	}
	for line := range bytes.Lines(text) {
		var row total
		if _, err := fmt.Sscan(string(line), &row.sum, &row.next); err == nil && row.next > newest.next {
			newest = row
		}
	}
	return newest, err
}

func storeTotal(path string, row total) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, row.sum, row.next)
	return errors.Join(err, file.Close())
}

func amountOf(value []byte) (int64, error) {
	var order struct{ Amount int64 }
	err := json.Unmarshal(value, &order)
	return order.Amount, err
}

// sumKeepingState loads the total of each partition once. If a partition goes to another member and comes
// back, the amounts that the other member has added are missing.
func sumKeepingState(stopping context.Context) error {
	var cached sync.Map
	return consume(stopping, func(order *sarama.ConsumerMessage) (err error) {
		row, found := cached.Load(order.Partition)
		if !found {
			if row, err = loadTotal(totalsFile(order.Partition)); err != nil {
				return err
			}
		}
		before := row.(total)
		amount, err := amountOf(order.Value)
		if err != nil || order.Offset < before.next {
			return err
		}
		after := total{before.sum + amount, order.Offset + 1}
		cached.Store(order.Partition, after)
		return storeTotal(totalsFile(order.Partition), after)
	})
}

func checkTotals(context.Context) error {
	feed, err := os.ReadFile(os.Getenv("CHAOS_FEED"))
	if err != nil {
		return err
	}
	var got, want int64
	for line := range bytes.Lines(feed) {
		amount, err := amountOf(line)
		if err != nil {
			return err
		}
		want += amount
	}
	files, _ := filepath.Glob(filepath.Join(dir, "totals-*")) // The pattern is valid.
	for _, path := range files {
		row, err := loadTotal(path)
		if err != nil {
			return err
		}
		got += row.sum
	}
	if got != want {
		return fmt.Errorf("the totals add up to %d, want %d", got, want)
	}
	return nil
}
