package podspec

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/script"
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
	sum := sha256.Sum256([]byte(asJSON(identity) + "\n")) // the digests that users have accepted include this line break
	return "sha256-" + hex.EncodeToString(sum[:12])
}

// digestOfScript identifies a command line with the scripts that it runs. unknownPrograms are the calls whose effect
// etcdroll cannot know.
func (pod Start) digestOfScript(s containerScript, unknownPrograms []script.Call) string {
	id := scriptIdentity{Line: s.line, Files: map[string]string{}, Variables: pod.variablesWithCode(s, unknownPrograms)}
	files := pod.filesOfConfigMaps(s.container)
	names := namesIn(slices.AppendSeq(slices.Clone(s.line), maps.Values(id.Variables))...)
	add := func(f configMapFile) {
		id.Files[f.path] = f.text
		maps.Copy(names, namesIn(f.text))
	}

	// The files that a simulation opens depend on the pod, and end where it gives up. The files that the texts name do not.
	addNamed := func() {
		for range script.MaxNesting {
			before := len(id.Files)
			for _, f := range files {
				if _, has := id.Files[f.path]; !has && names.Has(path.Base(f.path)) && (s.mountedFiles.Has(f.path) || mayBeScript(f.path)) {
					add(f)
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
		whole[f.configMap] = whole[f.configMap] || s.mountedFiles.Has(f.path) && !has
	}
	for _, f := range files {
		if whole[f.configMap] {
			add(f)
		}
	}
	addNamed()

	if slices.ContainsFunc(unknownPrograms, func(call script.Call) bool { return !id.showsTextOf(call) }) {
		id.Image = s.container.Image
	}
	return digestOf(id)
}

// variablesWithCode returns the variables whose values the command line runs, as in eval "$SCRIPT".
func (pod Start) variablesWithCode(s containerScript, unknownPrograms []script.Call) map[string]string {
	inLine := strings.Join(s.line, " ")
	ran := strings.Join(strings.Fields(strings.Join(s.Scripts, " ")), " ") // eval $SCRIPT changes the white space
	used := namesIn(inLine, ran)
	programs := sets.New(lookup.Map(unknownPrograms, script.Call.UnreadProgram)...)
	written := map[string]string{}
	for _, e := range s.container.Env {
		written[e.Name] = e.Value
	}
	variables := map[string]string{}
	for name, value := range pod.Environment(s.container) {
		if !used.Has(name) {
			continue
		}
		isCode := strings.ContainsAny(value, " \n;") &&
			(strings.Contains(inLine, "$("+name+")") || strings.Contains(ran, strings.Join(strings.Fields(value), " ")))
		if isCode || programs.Has(value) || slices.Contains(s.Scripts, value) || len(value) > script.MaxValue {
			variables[name] = cmp.Or(written[name], value)
		}
	}
	return variables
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

// namesIn returns each part of the texts that may be the name of a file or a variable.
func namesIn(texts ...string) sets.Set[string] {
	separates := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}
	names := sets.New[string]()
	for name := range strings.FieldsFuncSeq(strings.Join(texts, " "), separates) {
		names.Insert(name)
	}
	return names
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
