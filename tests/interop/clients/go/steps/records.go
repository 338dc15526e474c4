package steps

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Header of a record.
type Header struct {
	Key   string
	Value []byte
}

// Record as the produce steps write it and the consume steps read it.
type Record struct {
	Partition int32
	Offset    int64
	Key       string
	Value     []byte
	Headers   []Header
	Time      time.Time
}

var (
	// Codecs that Kafka knows.
	Codecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}
	// Acks that a producer can ask for.
	Acks  = []string{"all", "1", "0"}
	value = bytes.Repeat([]byte("twenty bytes of value"), 10)
	// Started is the time of the record with headers. The tombstone is one second later.
	Started = time.Now().Add(-time.Minute).Truncate(time.Millisecond)
)

// Count of records in the topic after the produce steps.
var Count = len(Codecs)*len(Acks) + 12

// Compressed is the record for a codec and acks.
func Compressed(codec, acks string) Record {
	return Record{Partition: 0, Key: codec + "/" + acks, Value: value}
}

// Numbered are the records of the idempotent producer.
func Numbered() []Record {
	var records []Record
	for number := range 10 {
		records = append(records, Record{Partition: 1, Key: fmt.Sprint(number), Value: value})
	}
	return records
}

// Special are a record with headers and a tombstone.
func Special() []Record {
	headers := []Header{{"trace", []byte{0, 1}}, {"empty", []byte{}}}
	return []Record{
		{Partition: 2, Key: "headers", Value: value, Headers: headers, Time: Started},
		{Partition: 2, Key: "deleted", Time: Started.Add(time.Second)},
	}
}

// CheckRecords compares every record of the topic with what the produce steps wrote.
func CheckRecords(read []Record) {
	want := append(Numbered(), Special()...)
	for _, codec := range Codecs {
		for _, acks := range Acks {
			want = append(want, Compressed(codec, acks))
		}
	}
	Equal(described(want), described(read), "records")
}

// described formats records for comparison. Those of partition 0 come in any order, because a producer
// with acks=0 does not wait, and the next one may overtake it.
func described(records []Record) []string {
	words := make([]string, 0, len(records))
	for _, record := range records {
		word := fmt.Sprintf("%d %s null=%t %x", record.Partition, record.Key, record.Value == nil, record.Value)
		for _, header := range record.Headers {
			word += fmt.Sprintf(" %s=%x", header.Key, header.Value)
		}
		words = append(words, word)
	}
	slices.SortStableFunc(words, func(a, b string) int {
		if a[0] != '0' || b[0] != '0' {
			return int(a[0]) - int(b[0])
		}
		return strings.Compare(a, b)
	})
	return words
}
