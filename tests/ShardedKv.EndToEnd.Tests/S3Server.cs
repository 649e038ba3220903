using System.Diagnostics;
using Amazon.Runtime;
using Amazon.S3;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A private SeaweedFS on loopback, with one bucket.</summary>
internal sealed class S3Server : IAsyncDisposable
{
    public const string Missing = "SeaweedFS is needed: its program weed, from conda-forge's package seaweedfs";

    private const string Bucket = "backups";
    private const string AccessKey = "test";
    private const string Secret = "secret-of-the-test";

    private readonly Process _process;
    private readonly string _log;
    private readonly string _endpoint;

    private S3Server(Process process, string log, int port) =>
        (_process, _log, _endpoint) = (process, log, $"http://127.0.0.1:{port}");

    public static bool IsInstalled => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Any(folder => File.Exists(Path.Combine(folder, "weed")));

    /// <summary>For every process that uses the server. The SDK must not look for credentials elsewhere.</summary>
    public static IReadOnlyDictionary<string, string> Credentials { get; } = new Dictionary<string, string>
    {
        ["AWS_ACCESS_KEY_ID"] = AccessKey,
        ["AWS_SECRET_ACCESS_KEY"] = Secret,
        ["AWS_EC2_METADATA_DISABLED"] = "true",
    };

    public string Target => $"s3://{Bucket}/some/prefix?endpoint={_endpoint}";

    public int ProcessId => _process.Id;

    public static async Task<S3Server> StartAsync(string folder)
    {
        Directory.CreateDirectory(folder);
        var (http, grpc) = FreePorts.Blocks(4);
        var (users, log) = (Path.Combine(folder, "users.json"), Path.Combine(folder, "log"));
        await File.WriteAllTextAsync(users, $$"""
            {"identities": [{"name": "test", "actions": ["Admin"],
              "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{Secret}}"}]}]}
            """);
        string[] parts = ["s3", "master", "volume", "filer"];
        string[] arguments =
        [
            "-c", "exec weed server \"$@\" > \"$0\" 2>&1", log,
            "-ip=127.0.0.1", $"-dir={folder}", "-s3", $"-s3.config={users}", "-s3.port.iceberg=0", "-volume.max=64",
            "-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-master.peers=none",
            $"-s3.localSocket={folder}/s3", $"-filer.localSocket={folder}/filer",
            .. parts.SelectMany((part, at) => new[] { $"-{part}.port={http + at}", $"-{part}.port.grpc={grpc + at}" }),
        ];
        var server = new S3Server(
            Process.Start(new ProcessStartInfo("sh", arguments) { WorkingDirectory = folder })!, log, http);
        try
        {
            await Eventually.HoldsAsync("SeaweedFS takes a bucket", server.TryCreateBucketAsync, server.Output);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private string Output() => File.ReadAllText(_log);

    private async Task<bool> TryCreateBucketAsync()
    {
        var config = new AmazonS3Config { ServiceURL = _endpoint, ForcePathStyle = true, MaxErrorRetry = 0 };
        using var client = new AmazonS3Client(new BasicAWSCredentials(AccessKey, Secret), config);
        try
        {
            await client.PutBucketAsync(Bucket);
            return true;
        }
        catch (Exception failure) when (failure is HttpRequestException or AmazonServiceException)
        {
            return false;
        }
    }
}
