using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;
using ShardedKv.Compatibility.Tests.Transcripts;

namespace ShardedKv.Compatibility.Tests;

/// <summary>What was written for a release goes on working: a file with all of its settings, HTTP calls and command lines, over one node.</summary>
[Trait("Category", "Long")]
public sealed class TranscriptTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(40) };

    [Theory, MemberData(nameof(Release.Described), MemberType = typeof(Release))]
    public async Task A_settings_file_http_calls_and_command_lines_of_a_release_do_what_they_did(string commit)
    {
        var release = new Release(commit);
        var ports = FreePorts.Blocks(1);
        await using var node = RunningNode.Start(release.Settings("every-setting.conf"), ports.Http, new Dictionary<string, string>
        {
            ["SKV_DATA"] = _folder.Sub("solo"),
            ["SETTINGS"] = release.Settings(""),
            ["HTTP_PORT"] = $"{ports.Http}",
            ["REMOTE_PORT"] = $"{ports.Remote}",
            ["SKV_PROBE_SOCKET"] = _folder.Sub("probe"),
        });
        await node.ReadyAsync(_http);

        Differences.AreNone(await HttpTranscript.DifferencesAsync(release.Transcript("http-calls.txt"), _http, node.Address));

        Differences.AreNone(await ShellTranscript.DifferencesAsync(
            release.Transcript("command-lines.txt"),
            Directory.CreateDirectory(_folder.Sub("scripts")).FullName,
            Path.GetDirectoryName(SkvProcess.Program)!,
            new Dictionary<string, string>
            {
                ["NODE"] = node.Address.GetLeftPart(UriPartial.Authority),
                ["NODE_DATA"] = _folder.Sub("solo"),
                ["SETTINGS"] = release.Settings(""),
                ["SKV_PROBE_SOCKET"] = _folder.Sub("probe"),
                ["SKV_CREDENTIALS"] = _folder.Sub("credentials.json"),
            }));

        Differences.AreNone(
            await HttpTranscript.DifferencesAsync(release.Transcript("data-calls.txt"), _http, node.Address));

        Assert.Equal(0, await node.StopAsync());
    }

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }
}
