using System.Diagnostics;
using System.Runtime.Versioning;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>deploy/kubernetes/rollout.sh, with a script in the place of kubectl.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class RolloutTests
{
    /// <summary>
    /// Three pods in a file. An evicted pod has the new revision, and is ready two looks later unless it is broken. No
    /// eviction is refused, so that the tests see what the script decides by itself.
    /// </summary>
    private const string Kubectl = """
        #!/usr/bin/env bash
        cd "$(dirname "$0")"
        case "$1 $2" in
          "get statefulset") echo -n "store,3,2,2,new" ;;
          "get pods") cat pods; sed -i "/^$BROKEN,/!s/,False,$/,True,/; s/,True,stopping$/,False,/" pods ;;
          "exec skv-0")
            [[ -z $SKV_TOKEN || ($3 == -i && $(cat) == "$SKV_TOKEN" && $* != *"$SKV_TOKEN"*) ]] || exit 1
            echo "$HEALTH"; [ "$HEALTH" = healthy ] ;;
          "create --raw")
            pod=$(cut -d/ -f7 <<<"$3")
            grep -q "\"name\":\"$pod\"" || exit 1
            echo "$pod with $(grep -v "^$pod," pods | grep -c ',True,$') others ready" >>evicted
            sed -i "s/^$pod,.*/$pod,new,True,stopping/" pods ;;
          *) exit 1 ;;
        esac
        """;

    [Theory, InlineData(""), InlineData("secret-token")]
    public async Task Pods_are_replaced_one_at_a_time(string token)
    {
        var (code, _, evicted) = await RollOutAsync(broken: "", "healthy", waitSeconds: 60, token);

        Assert.Equal(0, code);
        Assert.Equal(["skv-2 with 2 others ready", "skv-1 with 2 others ready", "skv-0 with 2 others ready"], evicted);
    }

    [Fact]
    public async Task While_one_pod_is_down_no_other_is_stopped()
    {
        var (code, error, evicted) = await RollOutAsync(broken: "skv-0", "healthy", waitSeconds: 2);

        Assert.Equal(1, code);
        Assert.Contains("2 of 3 pods are ready", error, StringComparison.Ordinal);
        Assert.Equal(["skv-0 with 2 others ready"], evicted);
    }

    [Fact]
    public async Task While_a_ready_pod_still_lacks_data_no_pod_is_stopped()
    {
        var (code, error, evicted) = await RollOutAsync(broken: "", "degraded", waitSeconds: 1);

        Assert.Equal(1, code);
        Assert.Contains("degraded", error, StringComparison.Ordinal);
        Assert.Empty(evicted);
    }

    private static async Task<(int Code, string Error, string[] Evicted)> RollOutAsync(
        string broken, string health, int waitSeconds, string token = "")
    {
        using var folder = new TestFolder();
        var tools = Directory.CreateDirectory(folder.Sub("tools")).FullName;
        await File.WriteAllTextAsync(Path.Combine(tools, "evicted"), "");
        await File.WriteAllLinesAsync(
            Path.Combine(tools, "pods"), Enumerable.Range(0, 3).Select(n => $"skv-{n},old,{$"skv-{n}" != broken},"));
        await File.WriteAllTextAsync(Path.Combine(tools, "kubectl"), Kubectl);
        File.SetUnixFileMode(Path.Combine(tools, "kubectl"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        using var script = Process.Start(
            new ProcessStartInfo(Path.Combine(DeployFiles.Root, "deploy", "kubernetes", "rollout.sh"))
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment =
                {
                    ["PATH"] = $"{tools}:{Environment.GetEnvironmentVariable("PATH")}",
                    ["SKV_WAIT_SECONDS"] = $"{waitSeconds}",
                    ["SKV_POLL_SECONDS"] = "0.05",
                    ["SKV_TOKEN"] = token,
                    ["BROKEN"] = broken,
                    ["HEALTH"] = health,
                },
            })!;
        var error = await script.StandardError.ReadToEndAsync();
        await script.WaitForExitAsync();
        return (script.ExitCode, error, await File.ReadAllLinesAsync(Path.Combine(tools, "evicted")));
    }
}
