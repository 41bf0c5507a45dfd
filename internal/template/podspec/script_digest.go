package podspec

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/observe/script"
)

// scriptIdentity is what the owner accepts with a digest. It has only texts as they were written, and nothing that
// depends on the name of the pod. A change of these fields ends all acceptances that users have given.
type scriptIdentity struct {
	Line      []string
	Files     map[string]string `json:",omitempty"` // by path, because Kustomize renames ConfigMaps
	Variables map[string]string `json:",omitempty"` // those that hold a part of the script
	Image     string            `json:",omitempty"` // only if a part of the script cannot be seen
}

func digestOf(identity any) string {
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode(identity) // texts and API types always encode
	return "sha256-" + hex.EncodeToString(hash.Sum(nil)[:12])
}

// digestOfScript identifies a command line with the scripts that it runs. unknownPrograms are the calls whose effect
// etcdroll cannot know.
func (pod Start) digestOfScript(c *corev1.Container, line []string, results []simulated, unknownPrograms []script.Call) string {
	id := scriptIdentity{Line: line, Files: map[string]string{}, Variables: map[string]string{}}
	files := pod.filesOfConfigMaps(c)
	names := map[string]bool{}
	addNames(names, strings.Join(line, " "))
	pod.addScriptVariables(&id, names, c, results, unknownPrograms)

	// The files that a simulation opens depend on the pod, and end where it gives up. The files that the texts name do not.
	looked := map[string]bool{}
	for _, result := range results {
		for file := range result.mountedFiles {
			looked[path.Clean(file)] = true
		}
	}
	addNamed := func() {
		for range script.MaxNesting {
			before := len(id.Files)
			for _, f := range files {
				if _, has := id.Files[f.path]; !has && names[path.Base(f.path)] && (looked[f.path] || mayBeScript(f.path)) {
					id.Files[f.path] = f.text
					addNames(names, f.text)
				}
			}
			if len(id.Files) == before {
				return
			}
		}
	}
	addNamed()
	// A file with a computed name, such as $HOSTNAME.sh, may be any file of its ConfigMap.
	whole := map[string]bool{}
	for _, f := range files {
		_, has := id.Files[f.path]
		whole[f.configMap] = whole[f.configMap] || looked[f.path] && !has
	}
	for _, f := range files {
		if whole[f.configMap] {
			id.Files[f.path] = f.text
			addNames(names, f.text)
		}
	}
	addNamed()

	if slices.ContainsFunc(unknownPrograms, func(call script.Call) bool { return !id.showsTextOf(call) }) {
		id.Image = c.Image
	}
	return digestOf(id)
}

// addScriptVariables adds the variables whose values the command line runs, as in eval "$SCRIPT".
func (pod Start) addScriptVariables(id *scriptIdentity, names map[string]bool, c *corev1.Container, results []simulated,
	unknownPrograms []script.Call,
) {
	inLine := strings.Join(id.Line, " ")
	var texts []string
	for _, result := range results {
		texts = append(texts, result.Scripts...)
	}
	ran := strings.Join(strings.Fields(strings.Join(texts, " ")), " ") // eval $SCRIPT changes the white space
	used := maps.Clone(names)
	addNames(used, ran)
	programs := map[string]bool{}
	for _, call := range unknownPrograms {
		programs[call.UnreadProgram()] = true
	}
	written := map[string]string{}
	for _, e := range c.Env {
		written[e.Name] = e.Value
	}
	for name, value := range pod.Environment(c) {
		if !used[name] {
			continue
		}
		isCode := strings.ContainsAny(value, " \n;") &&
			(strings.Contains(inLine, "$("+name+")") || strings.Contains(ran, strings.Join(strings.Fields(value), " ")))
		if isCode || programs[value] || slices.Contains(texts, value) || len(value) > script.MaxValue {
			id.Variables[name] = cmp.Or(written[name], value)
		}
	}
	for _, value := range id.Variables {
		addNames(names, value)
	}
}

// showsTextOf reports whether the program is no shell script, but its text is part of the identity all the same.
func (id scriptIdentity) showsTextOf(call script.Call) bool {
	program := call.UnreadProgram()
	if strings.HasPrefix(path.Base(program), "python") && slices.Contains(call.Words, "-c") {
		return !script.IsUnknown(strings.Join(call.Words, " "))
	}
	if !path.IsAbs(program) {
		program = path.Join(call.Dir, program)
	}
	_, has := id.Files[program]
	return has
}

// addNames adds each part of the text that may be the name of a file or a variable.
func addNames(names map[string]bool, text string) {
	separates := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}
	for name := range strings.FieldsFuncSeq(text, separates) {
		names[name] = true
	}
}

func mayBeScript(file string) bool {
	return !slices.Contains([]string{".yaml", ".yml", ".json", ".toml", ".crt", ".pem"}, path.Ext(file))
}

// configMapFile is a key of a ConfigMap as a container sees it.
type configMapFile struct{ path, configMap, text string }

func (pod Start) filesOfConfigMaps(c *corev1.Container) (files []configMapFile) {
	for _, mount := range c.VolumeMounts {
		for _, p := range projections(volumeNamed(pod.spec, mount.Name)) {
			if p.kind != "ConfigMap" || p.name == "kube-root-ca.crt" { // Kubernetes adds that one to the pod, not to the template
				continue
			}
			items := p.items
			if len(items) == 0 {
				for _, key := range lookup.SortedKeys(pod.configMaps[p.name]) {
					items = append(items, corev1.KeyToPath{Key: key, Path: key})
				}
			}
			for _, item := range items {
				text, has := pod.configMaps[p.name][item.Key]
				below, isShown := strings.CutPrefix(path.Join("/", item.Path)+"/", strings.TrimSuffix(path.Join("/", mount.SubPath), "/")+"/")
				switch {
				case has && mount.SubPathExpr != "": // each pod may see another key there
					files = append(files, configMapFile{path.Join(mount.MountPath, item.Path, path.Base(mount.MountPath)), p.name, text})
				case has && isShown:
					files = append(files, configMapFile{path.Join(mount.MountPath, below), p.name, text})
				}
			}
		}
	}
	return files
}

// digestOfAllScripts identifies all command lines of a pod with too many, because etcdroll has not read some at all.
func (pod Start) digestOfAllScripts() string {
	var all struct {
		Lines      [][]string
		ConfigMaps []map[string]string
	}
	for _, c := range slices.Concat(pod.spec.InitContainers, pod.spec.Containers) {
		all.Lines = append(all.Lines, commandLinesOf(&c)...)
	}
	for _, name := range UsedObjects("ConfigMap", pod.spec) {
		if name != "kube-root-ca.crt" {
			all.ConfigMaps = append(all.ConfigMaps, pod.configMaps[name])
		}
	}
	return digestOf(all)
}
