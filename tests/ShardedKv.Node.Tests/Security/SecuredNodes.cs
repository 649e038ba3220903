using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ShardedKv.Client;
using ShardedKv.Core.Security;
using ShardedKv.Node.Hosting;
using ShardedKv.Node.Settings;
using ShardedKv.Node.Tests.Http.OpenApi;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Node.Tests.Security;

/// <summary>Three stand-alone nodes in this process that require a login.</summary>
public sealed class SecuredNodes : IAsyncLifetime
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private const int Count = 3;

    private readonly TestFolder _folder = new();
    private readonly (int Http, int Remote) _ports = FreePorts.Blocks(Count);
    private readonly NodeHost?[] _hosts = new NodeHost?[Count];

    public HttpClient Http { get; } = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });

    /// <summary>The API token of the user "root".</summary>
    public string Admin { get; private set; } = "";

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await condition())
        {
            await Task.Delay(50, patience.Token);
        }
    }

    public async Task InitializeAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, Count).Select(StartAsync));
        foreach (var node in Enumerable.Range(0, Count))
        {
            await UntilAsync(async () => (await SendAsync(null, "GET /healthz/ready", node: node)).Status == 200);
        }

        Admin = await UserAsync("root", Role.Admin.Name);
        await AdministerAsync("enable");
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await Task.WhenAll(Enumerable.Range(0, Count).Select(StopAsync));
        _folder.Dispose();
    }

    public Uri Address(int node) => new($"http://127.0.0.1:{_ports.Http + node}");

    public string DataDirectory(int node) => _folder.Sub($"n{node}");

    public async Task StartAsync(int node)
    {
        var all = Enumerable.Range(0, Count).Select(other => $"\"n{other}@127.0.0.1:{_ports.Remote + other}\"");
        var file = _folder.Sub($"n{node}.conf");
        await File.WriteAllTextAsync(file, $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp.port = {{_ports.Remote + node}} }
            sharded-kv {
              node { name = n{{node}}, data-directory = "{{DataDirectory(node).Replace('\\', '/')}}" }
              bootstrap.nodes = [{{string.Join(", ", all)}}]
              http.port = {{_ports.Http + node}}
              shards = 4
              groups = 1
              security.audit-file = "{{_folder.Sub($"n{node}.audit").Replace('\\', '/')}}"
            }
            """);
        _hosts[node] = await NodeHost.StartAsync(NodeSettingsReader.Read(NodeFile.Read(file, [])));
    }

    public Task StopAsync(int node) => Interlocked.Exchange(ref _hosts[node], null)?.StopAsync() ?? Task.CompletedTask;

    public KvClient Client(string? token, int node = 0) => new(new KvClientOptions([Address(node)])
    {
        Headers = new Dictionary<string, string> { ["Authorization"] = $"Bearer {token ?? "none"}" },
    });

    /// <returns>An API token of the new user.</returns>
    public async Task<string> UserAsync(string name, params string[] roles)
    {
        await AdministerAsync("users/add", new { name, addRoles = roles });
        return (await AdministerAsync("tokens/create", new { user = name }))["token"]!.ToString();
    }

    /// <returns>An API token of a new user, who has a new role of the same name.</returns>
    public async Task<string> GrantedAsync(string name, string prefix, params string[] rights)
    {
        await AdministerAsync("roles/add", new { name, addGrants = new[] { new { prefix, rights } } });
        return await UserAsync(name, name);
    }

    public async Task<JsonNode> AdministerAsync(string path, object? body = null, int node = 0)
    {
        var answer = await SendAsync(Admin, $"POST /v1/auth/{path}", body, node);
        Assert.True(answer.Status == 200, answer.Body);
        return answer.Json;
    }

    /// <param name="line">A method and a target.</param>
    /// <param name="body">Bytes, or an object that is sent as JSON.</param>
    public async Task<Answer> SendAsync(
        string? token, string line, object? body = null, int node = 0, params (string Name, string Value)[] headers)
    {
        using var response = await OpenAsync(token, line, body, node, headers);
        var cookie = response.Headers.TryGetValues("Set-Cookie", out var cookies) ? cookies.Single() : null;
        var answer = new Answer((int)response.StatusCode, await response.Content.ReadAsStringAsync(), cookie);
        if (line.Contains(" /v1/auth", StringComparison.Ordinal) && answer.Status is not (401 or 403 or 429))
        {
            var operation = OpenApiDocument.Operations.Single(one => $"{one.Method} {one.Path}" == line);
            var contents = OpenApiDocument.Update(operation.Said["responses"]![$"{answer.Status}"])["content"]!;
            var schema = contents[response.Content.Headers.ContentType!.MediaType!]!["schema"]!;
            Assert.Empty(OpenApiDocument.Faults(schema, answer.Json));
        }

        return answer;
    }

    public async Task<HttpResponseMessage> OpenAsync(
        string? token, string line, object? body = null, int node = 0, params (string Name, string Value)[] headers)
    {
        var parts = line.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), new Uri(Address(node), parts[1]))
        {
            Content = body is byte[] bytes ? new ByteArrayContent(bytes)
                : body is null ? null : JsonContent.Create(body),
        };
        foreach (var (name, value) in token is null ? headers : [.. headers, ("Authorization", $"Bearer {token}")])
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <returns>The node's audit log, once it has the text.</returns>
    public async Task<string[]> AuditAsync(int node, string awaited)
    {
        string[] lines = [];
        await UntilAsync(async () => (lines = await File.ReadAllLinesAsync(_folder.Sub($"n{node}.audit")))
            .Any(line => line.Contains(awaited, StringComparison.Ordinal)));
        return lines;
    }
}

public sealed record Answer(int Status, string Body, string? Cookie)
{
    public JsonNode Json => JsonNode.Parse(Body)!;
}

[CollectionDefinition(nameof(SecuredNodes))]
public sealed class SharedSecuredNodes : ICollectionFixture<SecuredNodes>;
