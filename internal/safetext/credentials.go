package safetext

import (
	"regexp"
	"strings"
)

// Hidden stands for a value that may be a credential.
const Hidden = "(hidden)"

// mask hides the values that their form or their name shows to be credentials.
func mask(text string) string {
	text = WithoutLogins(hide(text, credentialForms))
	text = lineOfBase64.ReplaceAllStringFunc(text, func(line string) string {
		if isPathOrDigest := line == strings.ToLower(line); isPathOrDigest {
			return line
		}
		return Hidden
	})
	for _, place := range credentialPlaces {
		text = place.mask(text)
	}
	return text
}

// WithoutLogins hides the password or token of each URL in the text.
func WithoutLogins(text string) string {
	if !strings.Contains(text, "@") { // nearly each message, and patterns are slow
		return text
	}
	return hide(text, loginForms)
}

func hide(text string, forms []*regexp.Regexp) string {
	for _, form := range forms {
		text = form.ReplaceAllString(text, "${before}"+Hidden+"${after}")
	}
	return text
}

// credentialForms need no name before them.
var credentialForms = []*regexp.Regexp{
	regexp.MustCompile(`(?P<before>-----BEGIN [A-Z ]*PRIVATE KEY-----)(?s:.*?)(?P<after>-----END [A-Z ]*PRIVATE KEY-----)`),
	regexp.MustCompile(`(?P<before>-----BEGIN [A-Z ]*PRIVATE KEY-----)(?:(?:\s|\\n)*[\w+/=]{16,})+`),
	regexp.MustCompile(`\beyJ[\w-]{4,}\.[\w-]{4,}(?:\.[\w-]*)?`), // a JWT
	// Before etcd 3.5, the log has no fields, and quotes a slow request with its keys.
	regexp.MustCompile(`(?P<before>\b(?:key|range_end):\\")[^"]*(?P<after>\\")`),
	// etcdctl also reads a password from its standard input.
	regexp.MustCompile(`(?P<before>\b(?:echo|printf) )[^|;&$\n]+(?P<after> \|[^|;&\n]*(?:--user|user add|passw))`),
}

var loginForms = []*regexp.Regexp{
	// In a URL, the digits after a colon may be a port, and an @ may lead the digest of an image.
	regexp.MustCompile(`(?P<before>://[^\s/:@\[]*:)(?:[^\s/]+|\d*[^\d\s/,@"][^\s@"]*)(?P<after>@)`),
	// etcd cannot parse a password with spaces, so it is all the more likely to be in a message.
	regexp.MustCompile(`(?P<before>://[^\s/:@\[]*:)\d*[^\d\s/,;:@"][^/,;@"\n]*(?P<after>@)`),
	regexp.MustCompile(`(?P<before>\b(?:https?|s3|ssh|git)://)[^\s/:@]+(?P<after>@)`),
}

// lineOfBase64 is a part of a key whose first line was cut off.
var lineOfBase64 = regexp.MustCompile(`(?m)^[ \t]*[A-Za-z0-9+/=]{40,}[ \t\r]*$`)

// place is where a credential can stand: right after the words that lead matches. Their first group is its name.
type place struct {
	lead     *regexp.Regexp
	isSecret func(name, value, restOfLine string) bool
}

// gap is between two words of a command: in a shell, also across lines, or in a list of JSON.
const gap = `(?:["']?,[ \t]*|["']?(?:[ \t]|\\\r?\n)+)`

var credentialPlaces = []place{
	// The name of a user stays, and the password after its colon goes.
	{regexp.MustCompile(`(?i)((?:--user|\b\w*_user(?:name)?)(?:=|:? +|` + gap + `)|` +
		`(?:^|[\s"'])-u` + gap + `?|\buser add` + gap + `)["']?[^\s:"'/]+:`), isLiteral},
	{regexp.MustCompile(`(?:^|[\s="'\[(])(root):`), isPasswordOfRoot},
	{regexp.MustCompile(`(?i)(authorization)["']?[:=][ \t]*["'\[]?(?:bearer|basic|token) +`), isLiteral},
	{regexp.MustCompile(`([\w.-]+)(?::[-=]|[ \t]*=[ \t]?)`), isAssigned},
	{regexp.MustCompile(`(?:^|[\s"'\[(])(--?[A-Za-z][\w-]*)` + gap), followsFlag},
	{regexp.MustCompile(`(["']?[\w./-]+["']?):[ \t]*`), followsColon},
	{regexp.MustCompile(`(?i)(?:^|\s)(password|bearer|token)(?: is)? +`), followsWord},
}

var (
	// wordOfShell also ends at a line break that another program has spelled out.
	wordOfShell = regexp.MustCompile(`^(?:"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|\$\([^()\n]*\)|\$\{[^{}\n]*\})?(?:\\[^nr]|[^\s\\])*`)
	enclosed    = regexp.MustCompile(`^('.*'|\$\(.*\)|\$\{.*\})$`)
	// closing is the punctuation of the text around a value.
	closing = regexp.MustCompile(`\\?["')\]}]*[,;]?$`)
)

func (p place) mask(text string) string {
	var masked strings.Builder
	done := 0
	for _, at := range p.lead.FindAllStringSubmatchIndex(text, -1) {
		start := at[1]
		if start < done {
			continue
		}
		line, _, _ := strings.Cut(text[start:], "\n")
		value := valueAt(text[at[0]:start], line)
		if value != "" && p.isSecret(text[at[2]:at[3]], value, line[len(value):]) {
			masked.WriteString(text[done:start] + Hidden)
			done = start + len(value)
		}
	}
	return masked.String() + text[done:]
}

// openQuote matches a lead such as --user "root: whose value may have spaces.
var openQuote = regexp.MustCompile(`[ =](["'])[^\s:"']+:$`)

// valueAt returns the value with which the line starts; "" if it has none, or only one that is masked.
func valueAt(lead, line string) string {
	if strings.HasPrefix(strings.TrimLeft(line, `-=\"`), Hidden) {
		return ""
	}
	if open := openQuote.FindStringSubmatch(lead); open != nil {
		if value, _, isClosed := strings.Cut(line, open[1]); isClosed {
			return value
		}
	}
	if quoted := quotedText.FindStringIndex(line); quoted != nil && quoted[0] == 0 {
		if rest := line[quoted[1]:]; rest == "" || strings.ContainsAny(rest[:1], ",}] ") {
			return line[:quoted[1]]
		}
	}
	word := wordOfShell.FindString(line)
	if enclosed.MatchString(word) {
		return word
	}
	return closing.ReplaceAllString(word, "")
}

const secretWords = `passw|passphrase|secret|token|credential`

var (
	passwordName = regexp.MustCompile(`(?i)passw|passphrase`)
	secretName   = regexp.MustCompile(`KEY|(?i)` + secretWords + `|(api|access|private|[_.-])key|` +
		`(pass|pwd?|auth|authorization|signature|\bsig)$`)
	// nameOfPlace ends the names whose values only say where a credential is, or how long it lasts.
	nameOfPlace = regexp.MustCompile(`([a-z](File|Path|Dir|Name|Ref)|[_.-](?i:file|path|dir|name|ref|ttl|stdin))$`)

	variable = regexp.MustCompile(`^\$(\{?[A-Za-z_]\w*\}?|\([\w<]+\)?)$`)
	// choice has the values that choose a behaviour. The last two are those of etcd's --auth-token.
	choice   = regexp.MustCompile(`(?i)^(true|false|yes|no|on|off|simple|jwt(,.*)?)$`)
	location = regexp.MustCompile(`^(\.{0,2}|\$\{?\w+\}?|\$\(\w+\))(/[a-z0-9_.-]+)+/?(,.*)?$|` +
		`^[\w./-]+\.(pem|key|pub|crt|json)(,.*)?$|` +
		`^\w+://[\w.-]+(:\d+)?/?(,.*)?$`)
	letterAndDigit = regexp.MustCompile(`[A-Za-z].*\d|\d.*[A-Za-z]`)
)

func unquoted(text string) string { return strings.Trim(text, `"' `+"\t") }

// isLiteral is false for a variable, which only names a credential.
func isLiteral(_, value, _ string) bool {
	isExpanded := !strings.HasPrefix(value, "'") && variable.MatchString(unquoted(value))
	return unquoted(value) != "" && !isExpanded
}

var ownerOfFile = regexp.MustCompile(`^(root|\d{1,4})$`)

func isPasswordOfRoot(name, value, rest string) bool {
	return isLiteral(name, value, rest) && !ownerOfFile.MatchString(value)
}

func isAssigned(name, value, rest string) bool {
	switch {
	case !secretName.MatchString(name), nameOfPlace.MatchString(name):
		return false
	case !isLiteral(name, value, rest), choice.MatchString(unquoted(value)):
		return false
	}
	return passwordName.MatchString(name) || !location.MatchString(unquoted(value))
}

// inProse matches a flag of etcd that takes no credential, with the next word of a sentence.
var inProse = regexp.MustCompile(`(-cert-auth|^--auth-token) [a-z]+$`)

func followsFlag(flag, value, rest string) bool {
	isNextFlag := strings.HasPrefix(unquoted(value), "--")
	return !isNextFlag && !inProse.MatchString(flag+" "+value) && isAssigned(flag, value, rest)
}

var nameOfObject = regexp.MustCompile(`^[a-z]+(-[a-z0-9]+)+$`)

// followsColon tells a setting in YAML or JSON from a chain of errors, such as "auth: invalid auth options".
func followsColon(name, value, rest string) bool {
	isPath := strings.Contains(name, "/")
	namesSecret := strings.EqualFold(name, "secret") && nameOfObject.MatchString(unquoted(value))
	if isPath || namesSecret || !isAssigned(unquoted(name), value, rest) {
		return false
	}
	isQuoted := value != unquoted(value)
	isLast := strings.TrimSpace(rest) == "" && value != "EOF"
	isSurelySecret := passwordName.MatchString(name) || name == strings.ToUpper(name)
	return isQuoted || looksRandom(value) || isLast && isSurelySecret
}

func followsWord(_, value, rest string) bool {
	return looksRandom(value) && isAssigned("token", value, rest)
}

// looksRandom is false for the words of a sentence, for paths, and for the start of an error, such as "x509:".
func looksRandom(value string) bool {
	return len(value) >= 6 && letterAndDigit.MatchString(value) && !strings.HasSuffix(value, ":")
}
