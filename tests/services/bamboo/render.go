// Fill in the template in the first argument with a document of /api/state from standard input, as Bamboo would.
// The template gets only the functions and fields that Bamboo 0.3.1 offers.
package main

import (
	"encoding/json"
	"log"
	"os"
	"path"
	"strconv"
	"strings"
	"text/template"
)

type rules map[string]struct{ Acl string }

type state struct {
	Services rules
	Apps     []struct {
		Id, EscapedId, HealthCheckPath string
		SplitId                        []string
		Env, Labels                    map[string]string
		HealthChecks                   []struct {
			Protocol  string
			PortIndex int
		}
		Tasks []struct {
			Host, State string
			Port        int
			Ports       []int
			Alive       bool
		}
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	var given state
	must(json.NewDecoder(os.Stdin).Decode(&given))
	parsed, err := template.New(path.Base(os.Args[1])).Funcs(template.FuncMap{
		"hasKey":     func(all rules, id string) bool { _, has := all[id]; return has },
		"getService": func(all rules, id string) interface{} { return all[id] },
		"Contains":   strings.Contains,
		"Replace":    strings.Replace,
		"Split":      strings.Split,
		"ToInt":      strconv.Atoi,
		"ToLower":    strings.ToLower,
		"ToUpper":    strings.ToUpper,
	}).ParseFiles(os.Args[1])
	must(err)
	must(parsed.Execute(os.Stdout, given))
}
