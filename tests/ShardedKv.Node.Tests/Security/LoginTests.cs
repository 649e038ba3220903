using System.Text;
using System.Text.Json.Nodes;
using ShardedKv.Node.Security.Authentication;

namespace ShardedKv.Node.Tests.Security;

[Collection(nameof(SecuredNodes))]
public sealed class LoginTests(SecuredNodes nodes)
{
    private const string Password = "correct hörse:battery";

    [Fact]
    public async Task A_session_works_at_every_node_until_its_logout_or_a_new_password()
    {
        await AddAsync("ann");
        var (first, second) = (await TokenAsync("ann"), await TokenAsync("ann"));
        var basic = ("Authorization", "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"ann:{Password}")));
        Assert.Equal(200, (await nodes.SendAsync(null, "GET /metrics", null, 0, basic)).Status);
        Assert.Equal((200, 401), (await StatusAsync(first), await StatusAsync(first[..^4] + "AAAA")));

        await nodes.SendAsync(first, "POST /v1/auth/logout");
        Assert.Equal((401, 200), (await StatusAsync(first), await StatusAsync(second)));

        await nodes.SendAsync(second, "POST /v1/auth/password", new { password = Password, newPassword = "12345678" });
        Assert.Equal(401, await StatusAsync(second));
        Assert.Equal(401, (await nodes.SendAsync(null, "GET /metrics", null, 0, basic)).Status);
        Assert.Equal(200, (await LogInAsync("ann", "12345678")).Status);
    }

    [Fact]
    public async Task A_refused_login_is_the_same_whether_the_user_exists_or_not()
    {
        await AddAsync("bob");

        var (existing, missing) = (await LogInAsync("bob", "wrong"), await LogInAsync("nobody", "wrong"));

        Assert.Equal(401, existing.Status);
        Assert.Equal(existing, missing);
    }

    [Fact]
    public async Task A_new_user_inherits_no_session_or_token_from_a_deleted_one_of_the_same_name()
    {
        await AddAsync("cat");
        var session = await TokenAsync("cat");
        var token = (await nodes.AdministerAsync("tokens/create", new { user = "cat" }))["token"]!.ToString();
        Assert.Equal((200, 200), (await StatusAsync(session), await StatusAsync(token)));

        await nodes.AdministerAsync("users/delete", new { name = "cat" });
        await AddAsync("cat");

        Assert.Equal((401, 401), (await StatusAsync(session), await StatusAsync(token)));
    }

    [Fact]
    public async Task The_cookie_is_closed_to_scripts_and_to_other_sites()
    {
        await AddAsync("dan", "admin");
        var (page, login) = (("X-Requested-With", "console"), new { user = "dan", password = Password, cookie = true });

        var answer = await nodes.SendAsync(null, "POST /v1/auth/login", login, 0, page);

        var cookie = ("Cookie", "other=a b; " + answer.Cookie!.Split(';')[0]);
        Assert.EndsWith("path=/; samesite=strict; httponly", answer.Cookie, StringComparison.Ordinal);
        Assert.Null(answer.Json["token"]);
        Assert.Equal(204, await PutAsync(cookie, page));
        Assert.Equal(401, await PutAsync(cookie));
        Assert.Equal(403, await PutAsync(cookie, page, ("Sec-Fetch-Site", "same-site")));

        async Task<int> PutAsync(params (string, string)[] headers) =>
            (await nodes.SendAsync(null, "PUT /v1/kv/cookie", 1, 0, headers)).Status;
    }

    [Theory, InlineData("roles/delete", 403), InlineData("users/delete", 401), InlineData("tokens/revoke", 401)]
    public async Task Revoking_access_ends_open_watches_and_lock_waits(string change, int refusal)
    {
        var name = "watcher-" + change[..4];
        var token = await nodes.GrantedAsync(name, name, "read", "lock");
        var acquire = new { op = "acquire", @lock = name, holder = "me", expiresAfterMs = 600_000 };
        await nodes.SendAsync(nodes.Admin, "POST /v1/lock", acquire);
        var wait = nodes.SendAsync(token, "POST /v1/lock?timeout=60s", acquire, node: 1);
        using var watch = await nodes.OpenAsync(token, $"GET /v1/watch?prefix={name}", node: 1);

        await nodes.AdministerAsync(change, change == "tokens/revoke" ? new { id = token[4..20] } : new { name });
        await nodes.SendAsync(nodes.Admin, $"PUT /v1/kv/{name}/later", 1);

        var events = await watch.Content.ReadAsStringAsync().WaitAsync(SecuredNodes.Patience);
        Assert.Equal((200, refusal), ((int)watch.StatusCode, (await wait).Status));
        Assert.DoesNotContain("later", events, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_recovery_token_opens_one_node_for_ten_minutes()
    {
        var token = RecoveryToken.Create(nodes.DataDirectory(1));
        Assert.Equal(200, (await nodes.SendAsync(token, "POST /v1/auth/users/add", new { name = "eve" }, 1)).Status);
        Assert.Equal(401, (await nodes.SendAsync(token, "GET /v1/auth", node: 0)).Status);

        var file = Directory.GetFiles(nodes.DataDirectory(1), "recovery-token*").Single();
        File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddMinutes(-10));

        Assert.Equal(401, await StatusAsync(token));
    }

    [Fact]
    public async Task Changes_at_all_nodes_at_once_are_all_kept()
    {
        string[] names = [.. Enumerable.Range(10, 12).Select(number => $"many{number}")];

        await Task.WhenAll(names.Select((name, at) => nodes.AdministerAsync("users/add", new { name }, at % 3)));

        var users = (await nodes.SendAsync(nodes.Admin, "GET /v1/auth")).Json["users"]!.AsArray();
        Assert.Equal(names, users.Select(user => user!["name"]!.ToString()).Intersect(names));
    }

    [Theory]
    [InlineData("users/add", """{"name":"x","role":"admin"}""", "`role` is unknown")]
    [InlineData("users/add", """{"name":"x","password":hunter22}""", "`password`")]
    [InlineData("users/add", """{"name":"x","password":"hunter2"}""", "8 to 1024 characters")]
    [InlineData("users/add", """{"name":null}""", "`name`")]
    [InlineData("users/add", """{"name":"x","addRoles":[null]}""", "must not contain null")]
    [InlineData("users/add", "\uFEFF{\"name\":\"Root\"}\r\n", "'root' already exists")]
    [InlineData("roles/add", """{"name":"x","addGrants":[{"rights":["read"]}]}""", "either `prefix`")]
    [InlineData("roles/add", """{"name":"x","addPermissions":["all"]}""", "monitor, operate, backup and administer")]
    [InlineData("roles/delete", """{"name":"admin"}""", "built in")]
    [InlineData("tokens/create", """{"user":"root","expiresAfterMs":9000000000000000000}""", "ten years")]
    [InlineData("tokens/revoke", """{"id":"skv_0123456789abcdef_hunter"}""", "Give the token's id")]
    [InlineData("provider/set", """{"issuer":"ftp://localhost","audience":"a","groups":[]}""", "https")]
    public async Task A_wrong_change_is_explained_without_its_password(string path, string body, string explanation)
    {
        var answer = await nodes.SendAsync(nodes.Admin, $"POST /v1/auth/{path}", Encoding.UTF8.GetBytes(body));

        Assert.Contains(explanation, answer.Json["detail"]!.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_audit_log_has_changes_and_refusals_but_no_secret_and_no_value()
    {
        await nodes.AdministerAsync("users/add", new { name = "fay", password = "topsecret1" }, node: 2);
        var token = (await nodes.AdministerAsync("tokens/create", new { user = "fay" }, node: 2))["token"]!.ToString();
        await nodes.SendAsync(null, "POST /v1/auth/login", new { user = "topsecret2", password = "topsecret3" }, 2);
        await nodes.SendAsync(nodes.Admin, "POST /v1/auth/tokens/revoke", new { id = token }, 2);
        await nodes.SendAsync(token, "PUT /v1/kv/audited?if-value=topsecret444", "topsecret5", 2);

        var lines = await nodes.AuditAsync(2, "audited");

        var entries = lines.Where(line => line.Contains("fay", StringComparison.Ordinal))
            .Select(line => JsonNode.Parse(line)!)
            .Select(entry =>
                $"{entry["event"]} {entry["user"]} {entry["client"]} {entry["request"]} {entry["status"]}");
        Assert.Equal(
            [
                "administration root 127.0.0.1 POST /v1/auth/tokens/create 200",
                "administration root 127.0.0.1 POST /v1/auth/users/add 200",
                "forbidden fay 127.0.0.1 PUT /v1/kv/{key} 403",
            ],
            entries.Order(StringComparer.Ordinal));
        Assert.All(lines, line => Assert.DoesNotMatch("topsecret|skv_", line));
    }

    private Task<JsonNode> AddAsync(string name, string role = "monitor") =>
        nodes.AdministerAsync("users/add", new { name, password = Password, addRoles = new[] { role } });

    private Task<Answer> LogInAsync(string user, string password) =>
        nodes.SendAsync(null, "POST /v1/auth/login", new { user, password });

    private async Task<string> TokenAsync(string user) => (await LogInAsync(user, Password)).Json["token"]!.ToString();

    /// <summary>Asks another node than the one that takes the changes.</summary>
    private async Task<int> StatusAsync(string token) => (await nodes.SendAsync(token, "GET /metrics", node: 1)).Status;
}
