// Command leave stands in for etcdctl member remove in a preStop hook. It removes the member of its own pod.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

func main() {
	post("cluster/member/remove", `{"ID":"`+post("maintenance/status", "{}")+`"}`)
}

// post returns the ID of the member that has answered.
func post(path, body string) string {
	client := http.Client{Timeout: 5 * time.Second}
	response, err := client.Post("http://"+os.Getenv("POD_IP")+":2379/v3/"+path, "application/json", strings.NewReader(body))
	if err != nil {
		log.Fatal(err)
	}
	defer response.Body.Close()
	var answer struct{ Header map[string]string }
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		log.Fatal(err)
	}
	return answer.Header["member_id"]
}
