using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>The console of a cluster from <c>skv up --secure</c>.</summary>
public sealed class SignInTests(SignInTests.Secured console) : IClassFixture<SignInTests.Secured>
{
    private const string Password = "open sesame";

    [SkippableFact]
    public async Task A_user_with_prefixes_works_there_and_keeps_an_edit_when_the_session_ends()
    {
        await using var page = await console.OpenAsync("n1");
        var forbidden = ForbiddenRequestsOf(page);
        await AdministerAsync("auth/roles/add", """
            {"name":"shop","addGrants":[
              {"prefix":"cart/","rights":["read","write"]},{"prefix":"price/<b>","rights":["read"]}]}
            """);
        await AdministerAsync("auth/users/add", $$"""{"name":"alice","password":"{{Password}}","addRoles":["shop"]}""");
        await AdministerAsync("put-many", """[{"key":"cart/17","value":"book"},{"key":"price/<b>ook","value":"9"}]""");

        await SignInAsync(page, "wrong password");
        await Expect(page.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("wrong");
        await SignInAsync(page, Password);
        await page.Link("cart/17").ClickAsync();
        await page.Button("Edit").ClickAsync();
        await page.Field("Value").FillAsync("two books");
        await AdministerAsync("auth/users/change", $$"""{"name":"alice","password":"{{Password}}"}""");
        await page.SaysAsync("Your session has ended.");
        await SignInAsync(page, Password);
        await page.Button("Save").ClickAsync();
        await Expect(page.Main.Locator("pre")).ToHaveTextAsync("two books");

        await page.Link("price/<b>").ClickAsync();
        await page.Link("price/<b>ook").ClickAsync();
        await Expect(page.Field("Value")).ToHaveTextAsync("9");
        await Expect(page.Button("Edit").Or(page.Button("Delete…")).Or(page.Link("Overview"))).ToHaveCountAsync(0);
        await Expect(page.Link("Locks").Or(page.Link("Events")).Or(page.Link("Backups"))).ToHaveCountAsync(0);
        await page.Page.GotoAsync($"{page.Node}console/#backups");
        await page.SaysAsync("Your roles do not let you see the view \"backups\".");
        Assert.Equal("", await page.Page.EvaluateAsync<string>("document.cookie"));

        await page.Button("Sign out").ClickAsync();
        await Expect(page.Field("User")).ToBeEmptyAsync();
        await Expect(page.Main).Not.ToContainTextAsync("price");
        Assert.Empty(forbidden);
    }

    [SkippableFact]
    public async Task A_monitor_signs_in_with_a_token_on_a_phone_and_sees_warnings_but_no_keys_or_changes()
    {
        await using var page = await console.OpenAsync("n1", width: 375);
        var forbidden = ForbiddenRequestsOf(page);
        await AdministerAsync("auth/users/add", """{"name":"on-call@operations.example","addRoles":["monitor"]}""");
        var created = await AdministerAsync("auth/tokens/create", """{"user":"on-call@operations.example"}""");
        var status = await AdministerAsync("status", body: null);
        status["health"]!["findings"]!.AsArray().Add(new JsonObject
        {
            ["code"] = "node-exposed",
            ["severity"] = "warning",
            ["text"] = "n1: The links between the nodes have no TLS.",
            ["remedy"] = "See the manual's page on security.",
        });
        await page.Page.RouteAsync("**/v1/status*", route => route.FulfillAsync(new() { Body = $"{status}" }));

        await page.Button("Use a token").ClickAsync();
        await page.Field("Token").FillAsync($"{created["token"]}");
        await page.Button("Sign in").ClickAsync();
        await page.SaysAsync("n1: The links between the nodes have no TLS.");
        await page.Link("Shards").ClickAsync();
        await page.Link("s0").ClickAsync();
        await page.SaysAsync("you need the rights to monitor the cluster and to read keys");
        await page.Link("Backups").ClickAsync();
        await page.SaysAsync("Scheduled backups are not set up");
        await page.Link("Operations").ClickAsync();
        await page.SaysAsync("Your roles do not let you change the cluster.");

        await Expect(page.Link("Keys").Or(page.Button("Drain nodes…"))).ToHaveCountAsync(0);
        Assert.True(await page.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));
        Assert.Empty(forbidden);
    }

    private static async Task SignInAsync(ConsolePage page, string password)
    {
        await page.Field("User").FillAsync("alice");
        await page.Field("Password").FillAsync(password);
        await page.Button("Sign in").ClickAsync();
    }

    private static IEnumerable<string> ForbiddenRequestsOf(ConsolePage page)
    {
        var responses = new ConcurrentQueue<IResponse>();
        page.Page.Response += (_, response) => responses.Enqueue(response);
        return responses.Where(response => response.Status == 403).Select(response => response.Url);
    }

    /// <param name="body">Null sends a GET.</param>
    private async Task<JsonNode> AdministerAsync(string path, string? body)
    {
        var directory = console.Cluster.Directory;
        using var handler = new SocketsHttpHandler { UseProxy = false };
        var trust = handler.SslOptions.CertificateChainPolicy =
            new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(Path.Combine(directory, "certificates", "authority.pem"));
        using var http = new HttpClient(handler);
        var password = (await File.ReadAllTextAsync(Path.Combine(directory, "admin-password"))).Trim();
        http.DefaultRequestHeaders.Authorization =
            new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{password}")));

        var address = new Uri(console.Cluster.Addresses[0], $"/v1/{path}");
        using var content = new StringContent(body ?? "", Encoding.UTF8, "application/json");
        using var answer = await (body is null ? http.GetAsync(address) : http.PostAsync(address, content));
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    public sealed class Secured : ConsoleCluster
    {
        protected override string[] Options() => ["--secure", "--nodes", "1", "--shards", "2"];
    }
}
