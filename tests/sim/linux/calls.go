// What Go's runtime needs of Linux. test_linux.py runs this inside the simulator and outside.
package main

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(what string, holds bool) {
	if !holds {
		panic(what)
	}
}

// Returns the order in which the requests were answered.
func requests() (order []int) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
		answer.Write([]byte(strings.Repeat(request.URL.Path, 50_000)))
	}))
	defer server.Close()
	var all sync.WaitGroup
	var lock sync.Mutex
	for i := range 10 {
		all.Go(func() {
			answer := must(server.Client().Get(fmt.Sprint(server.URL, "/", i)))
			check("an answer is whole", len(must(io.ReadAll(answer.Body))) == 100_000)
			lock.Lock()
			defer lock.Unlock()
			order = append(order, i)
		})
	}
	all.Wait()
	return order
}

func faults(pointer *int) (caught any) {
	defer func() { caught = recover() }()
	return *pointer
}

func main() {
	if len(os.Args) > 1 {
		fmt.Print(os.Args[1])
		return
	}
	debug.SetGCPercent(5)
	fmt.Println(requests(), rand.Text())
	for key := range map[int]bool{1: true, 2: true, 3: true, 4: true} {
		fmt.Print(key)
	}
	_, isError := faults(nil).(runtime.Error)
	check("a nil pointer panics", isError)

	var rung atomic.Int32
	for range 20 {
		go func() {
			runtime.LockOSThread() // so that the thread ends with it
			time.Sleep(time.Millisecond)
			rung.Add(1)
		}()
	}
	for rung.Load() < 20 {
		runtime.Gosched()
	}

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1)
	syscall.Kill(os.Getpid(), syscall.SIGUSR1)
	<-signals

	check("it starts itself", string(must(exec.Command(must(os.Executable()), "child").Output())) == "child")
	sleeper := exec.Command("sleep", "1000")
	check("a child is killed", sleeper.Start() == nil && sleeper.Process.Kill() == nil && sleeper.Wait() != nil)
}
