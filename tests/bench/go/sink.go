package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"net"
	"os"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Positions in a record batch.
const crcAt, checkedFrom = 17, 21

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sink is the least work that a cluster with three replicas on one machine must do: it reads each batch, checks its CRC
// and appends it to three files. It has three ports, and answers only what the command "rate" asks.
func sink(dir string) {
	var listeners []net.Listener
	var brokers []kmsg.MetadataResponseBroker
	for id := range int32(replicas) {
		listener := must(net.Listen("tcp", "127.0.0.1:0"))
		port := int32(listener.Addr().(*net.TCPAddr).Port)
		listeners = append(listeners, listener)
		brokers = append(brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: "127.0.0.1", Port: port})
	}
	for _, listener := range listeners {
		go func() {
			for {
				go serveSink(must(listener.Accept()), brokers, dir)
			}
		}()
	}
	fmt.Println(listeners[0].Addr())
	select {}
}

func serveSink(conn net.Conn, brokers []kmsg.MetadataResponseBroker, dir string) {
	var files []io.Writer
	for range replicas {
		files = append(files, must(os.CreateTemp(dir, "log")))
	}
	var frame []byte
	var size int32
	for reader := bufio.NewReader(conn); binary.Read(reader, binary.BigEndian, &size) == nil; {
		frame = slices.Grow(frame[:0], int(size))[:size]
		must(io.ReadFull(reader, frame))
		request := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(frame)))
		request.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
		// The other requests have versions without tagged fields, so their header ends with the client id.
		if request.Key() != kmsg.ApiVersions.Int16() {
			must(0, request.ReadFrom(frame[10+binary.BigEndian.Uint16(frame[8:]):]))
		}
		response := answer(request, brokers, io.MultiWriter(files...)).AppendTo(slices.Clone(frame[:8]))
		binary.BigEndian.PutUint32(response, uint32(len(response)-4))
		must(conn.Write(response))
	}
}

func answer(request kmsg.Request, brokers []kmsg.MetadataResponseBroker, files io.Writer) kmsg.Response {
	response := request.ResponseKind()
	switch response := response.(type) {
	case *kmsg.ApiVersionsResponse:
		for key, version := range map[kmsg.Key]int16{kmsg.Produce: 8, kmsg.Metadata: 8, kmsg.CreateTopics: 4, kmsg.InitProducerID: 1} {
			response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: version})
		}
	case *kmsg.CreateTopicsResponse:
		response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: request.(*kmsg.CreateTopicsRequest).Topics[0].Topic}}
	case *kmsg.InitProducerIDResponse:
		response.ProducerID = 1
	case *kmsg.MetadataResponse:
		response.Brokers, response.ControllerID = brokers, 0
		for _, wanted := range request.(*kmsg.MetadataRequest).Topics {
			topic := kmsg.MetadataResponseTopic{Topic: wanted.Topic}
			for index := range int32(ratePartitions) {
				topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: index, Leader: index % replicas})
			}
			response.Topics = append(response.Topics, topic)
		}
	case *kmsg.ProduceResponse:
		for _, written := range request.(*kmsg.ProduceRequest).Topics {
			topic := kmsg.ProduceResponseTopic{Topic: written.Topic}
			for _, partition := range written.Partitions {
				batch := partition.Records
				if crc32.Checksum(batch[checkedFrom:], castagnoli) != binary.BigEndian.Uint32(batch[crcAt:]) {
					log.Fatal("a batch has a wrong CRC")
				}
				must(files.Write(batch))
				topic.Partitions = append(topic.Partitions, kmsg.ProduceResponseTopicPartition{Partition: partition.Partition})
			}
			response.Topics = append(response.Topics, topic)
		}
	}
	return response
}
