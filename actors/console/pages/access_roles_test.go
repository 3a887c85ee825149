package pages_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

func TestRolesGetAndLoseMembers(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		admin, kim := c.browse(1).as(stage.Admin, stage.Password), c.looker(1, "kim")
		const role, hostile = "/access/users/Group:ops", "a+b %2F<img src=x>"
		admin.post(role, "again", "do=rule&what=admin")
		join := []string{"do", "join", "role", " ops ", "users", "kim\r\n\r\n " + hostile}
		says := teller(t, admin, "/access/roles")
		says("No user is named", "do", "join", "role", "ops")
		says("cannot be a member", "do", "join", "role", "ops", "users", "*")
		says(`There is no user "`+hostile+`" yet`, join...)
		kim.shows("/access/roles", 403)
		says("Added kim and "+hostile+" to role ops.", "again", formOf(join...).Encode())
		kim.shows("/access/roles", 200, ">ops<", hostile, "everything on")

		leave := func(name string) string { return formOf("do", "leave", "related", url.QueryEscape(name)).Encode() }
		teller(t, admin, role)("Removed "+hostile+" from role ops.", "again", leave(hostile))
		teller(t, admin, role)("no stored member", "again", leave(hostile))
		teller(t, kim, "/access/users/kim")("You shut yourself out", "again", leave("Group:ops"))
		teller(t, admin, "/access/users/kim")("Added kim to role pay.", "again", "do=join&role=pay")
		teller(t, admin, "/access/users/kim")("Removed kim from role ops.", "again", leave("Group:ops"))
		kim.shows("/access/roles", 403)
	})
}

func TestATopicSaysWhoMayUseIt(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 1)
		admin := c.browse(1).as(stage.Admin, stage.Password)
		for _, change := range [][2]string{
			{"Group:pay", "do=rule&what=write&on=ord*"}, {"Group:pay", "do=join&users=kim%0Alee"},
			{"lee", "do=rule&may=not&what=write&on=orders"}, {"max", "do=rule&what=read&on=*&host=10.0.0.0/8"},
			{"*", "do=rule&what=describe-configs&on=orders"}, {"eve", "do=rule&what=delete&on=cluster"},
			{"other", "do=rule&what=read&on=payments"},
		} {
			admin.post("/access/users/"+change[0], "again", change[1])
		}
		page := between(admin.shows("/topics/orders/permissions", 200, "topics ord*", "!>other<"), `id="permissions"`, "</table>")
		table := strings.Join(strings.Fields(regexp.MustCompile(`</?(td|th|tr)[^>]*>`).ReplaceAllString(page, " ")), " ")
		table = regexp.MustCompile(`<[^>]*>`).ReplaceAllString(table, "")
		for _, row := range []string{
			"everybody else no no no no no yes no own ACL",
			"Group:pay no yes yes no no yes no own ACL, ACL of everybody",
			"kim no yes yes no no yes no role pay, ACL of everybody",
			"lee no denied yes no no yes no own ACL, role pay, ACL of everybody",
			"max no* no no* no no yes no ACL of everybody",
			"eve no no no no yes yes no own ACL",
			stage.Admin + " yes yes yes yes yes yes yes",
		} {
			if !strings.Contains(table, row) {
				t.Errorf("got %s, want the row %q", table, row)
			}
		}
	})
}
