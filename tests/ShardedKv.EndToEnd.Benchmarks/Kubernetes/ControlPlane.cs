using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ShardedKv.EndToEnd.Benchmarks.Rollouts;

namespace ShardedKv.EndToEnd.Benchmarks.Kubernetes;

/// <summary>Kubernetes' own API server, controllers and scheduler on the loopback, with an etcd of their own.</summary>
internal sealed class ControlPlane(string folder) : IDisposable
{
    private readonly int _port = FreePorts.Blocks(2).Http;
    private readonly string _token = Convert.ToHexString(RandomNumberGenerator.GetBytes(16));
    private readonly List<(Process Process, StreamWriter Log)> _programs = [];

    // The server makes its certificate itself, and only this run can reach it.
#pragma warning disable CA5359
    private readonly HttpClient _http =
        new(new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } });
#pragma warning restore CA5359

    private string Server => $"https://127.0.0.1:{_port}";

    public async Task StartAsync()
    {
        using var key = RSA.Create(2048);
        var (keyFile, tokens, config) = (In("accounts.key"), In("tokens.csv"), In("kubeconfig"));
        await File.WriteAllTextAsync(keyFile, key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(tokens, $"{_token},admin,1,system:masters");
        await File.WriteAllTextAsync(config, $$"""
            apiVersion: v1
            kind: Config
            current-context: test
            clusters: [{ name: test, cluster: { server: "{{Server}}", insecure-skip-tls-verify: true } }]
            users: [{ name: test, user: { token: "{{_token}}" } }]
            contexts: [{ name: test, context: { cluster: test, user: test } }]
            """);
        var (clients, peers) = ($"http://127.0.0.1:{_port + 1}", $"http://127.0.0.1:{_port + 2}");
        Start(
            "etcd", $"--data-dir={In("etcd")}", $"--listen-client-urls={clients}", $"--advertise-client-urls={clients}",
            $"--listen-peer-urls={peers}", $"--initial-advertise-peer-urls={peers}",
            $"--initial-cluster=default={peers}");
        Start(
            "kube-apiserver", $"--etcd-servers={clients}", "--bind-address=127.0.0.1", $"--secure-port={_port}",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", $"--cert-dir={In("certificates")}",
            $"--token-auth-file={tokens}", "--service-cluster-ip-range=10.0.0.0/24",
            "--disable-admission-plugins=ServiceAccount", "--service-account-issuer=test",
            $"--service-account-key-file={keyFile}", $"--service-account-signing-key-file={keyFile}");
        await CustomersAtWork.UntilAsync("the API server answers", IsUpAsync);

        // No kubelet renews the machines' leases, so they must not time out.
        string[] shared = [$"--kubeconfig={config}", "--secure-port=0", "--leader-elect=false"];
        const string controllers = "--controllers=deployment,replicaset,disruption,nodelifecycle";
        Start("kube-controller-manager", [.. shared, controllers, "--node-monitor-grace-period=2h"]);
        Start("kube-scheduler", shared);
    }

    /// <summary>Creates the objects of a manifest in the default namespace. Unknown fields are errors.</summary>
    public async Task ApplyAsync(string manifest)
    {
        foreach (var document in manifest.Split("\n---\n"))
        {
            var (version, kind) = (Field(document, "apiVersion"), Field(document, "kind").ToLowerInvariant());
            var plural = kind.EndsWith('y') ? $"{kind[..^1]}ies" : $"{kind}s";
            var path = $"{(version == "v1" ? "api" : "apis")}/{version}/namespaces/default/{plural}";
            await SendAsync(HttpMethod.Post, $"{path}?fieldValidation=Strict", document, "application/yaml");
        }

        static string Field(string document, string name) => document.Split('\n')
            .First(line => line.StartsWith($"{name}: ", StringComparison.Ordinal))[(name.Length + 2)..];
    }

    public Task<JsonNode> PatchAsync(string path, string json) =>
        SendAsync(HttpMethod.Patch, path, json, "application/strategic-merge-patch+json");

    /// <exception cref="HttpRequestException">The server has refused.</exception>
    public async Task<JsonNode> SendAsync(
        HttpMethod method, string path, string? body = null, string type = "application/json")
    {
        using var request = new HttpRequestMessage(method, $"{Server}/{path}")
        {
            Content = body is null ? null : new ByteArrayContent(Encoding.UTF8.GetBytes(body))
            {
                Headers = { ContentType = new MediaTypeHeaderValue(type) },
            },
            Headers = { Authorization = new AuthenticationHeaderValue("Bearer", _token) },
        };
        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        return answer.IsSuccessStatusCode
            ? JsonNode.Parse(text)!
            : throw new HttpRequestException($"{method} {path}: {text}", null, answer.StatusCode);
    }

    /// <returns>False if the disruption budget does not allow it yet.</returns>
    public async Task<bool> EvictAsync(string pod)
    {
        try
        {
            var eviction = $$"""{ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": "{{pod}}" } }""";
            await SendAsync(HttpMethod.Post, $"{Pod.All}/{pod}/eviction", eviction);
            return true;
        }
        catch (HttpRequestException refusal) when (refusal.StatusCode == HttpStatusCode.TooManyRequests)
        {
            return false;
        }
    }

    public void Dispose()
    {
        foreach (var (process, log) in _programs)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
            log.Dispose();
        }

        _http.Dispose();
    }

    private string In(string name) => Path.Combine(folder, name);

    private async Task<bool> IsUpAsync()
    {
        try
        {
            await SendAsync(HttpMethod.Get, "api/v1/namespaces/default");
            return true;
        }
        catch (HttpRequestException) when (!_programs.Exists(program => program.Process.HasExited))
        {
            return false;
        }
    }

    private void Start(string program, params string[] arguments)
    {
        var log = new StreamWriter(In($"{program}.log")) { AutoFlush = true };
        var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        _programs.Add((process, log));
        process.ErrorDataReceived += (_, line) => log.WriteLine(line.Data);
        process.BeginErrorReadLine();
    }
}
