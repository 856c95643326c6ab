package oauth

import (
	"cmp"
	"strings"
)

// find returns the claim of a name, or else the one that the name leads to with its dots, nil if
// there is neither. Names that are URLs have dots, too.
func find(claims map[string]any, name string) any {
	if value, found := claims[name]; found {
		return value
	}
	outer, inner, dotted := strings.Cut(name, ".")
	if quoted, isQuoted := strings.CutPrefix(name, "['"); isQuoted {
		if outer, inner, dotted = strings.Cut(quoted, "']"); dotted && inner == "" {
			return claims[outer]
		}
		inner = strings.TrimPrefix(inner, ".")
	}
	if nested, isObject := claims[outer].(map[string]any); dotted && isObject {
		return find(nested, inner)
	}
	return nil
}

// userName returns the name of the bearer, without the issuer's prefix.
func (i Issuer) userName(claims map[string]any) (string, error) {
	claim, prefix := cmp.Or(i.PrincipalClaim, "sub"), ""
	value := find(claims, claim)
	if (value == nil || value == "") && i.FallbackClaim != "" {
		claim, prefix = i.FallbackClaim, i.FallbackPrefix
		value = find(claims, claim)
	}
	name, _ := value.(string)
	if name == "" {
		return "", refuse("the token has no name in its claim %q", claim)
	}
	return prefix + name, nil
}

// groups returns what the bearer belongs to, in Kafka's notation of principals.
func (i Issuer) groups(claims map[string]any) []string {
	if i.GroupsClaim == "" {
		return nil
	}
	var groups []string
	add := func(name string) {
		if name != "" {
			groups = append(groups, "Group:"+i.Prefix+name)
		}
	}
	switch value := find(claims, i.GroupsClaim).(type) {
	case string:
		for name := range strings.FieldsSeq(value) {
			add(name)
		}
	case []any:
		for _, element := range value {
			if name, isText := element.(string); isText {
				add(name)
			}
		}
	}
	return groups
}
