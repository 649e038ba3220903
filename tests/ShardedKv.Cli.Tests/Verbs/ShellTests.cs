using System.Net;
using System.Net.Sockets;
using System.Text;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>The program as a shell or a script meets it: arguments, environment, output, exit codes and signals.</summary>
public sealed class ShellTests : IAsyncLifetime
{
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    private string HostAndPort => $"{_store.Address.Host}:{_store.Address.Port}";

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(4);
        _skv.Environment["SKV_ADDRESS"] = HostAndPort;
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    /// <summary>A file of that name must change nothing, and neither must what the parser's library gives a meaning.</summary>
    [Theory, InlineData("@dave"), InlineData("/h"), InlineData("/?"), InlineData("[suggest]"), InlineData("-5"), InlineData("a=b"), InlineData("")]
    public async Task A_text_is_stored_as_it_stands(string text)
    {
        _skv.Write("dave", "--file bin1");
        _skv.Write("bin1", "secret");

        Assert.Equal((0, "1\n", ""), await _skv.RunAsync("put", "owner", text));
        Assert.Equal((0, text, ""), await _skv.RunAsync("get", "owner"));
    }

    [Theory, InlineData("@dave"), InlineData("@user/1"), InlineData("/h"), InlineData("/?")]
    public async Task A_key_is_the_text_that_was_given(string key)
    {
        _skv.Write("dave", "other");

        await _skv.RunAsync("put", key, "v");

        Assert.Equal("v@v1", _store.Text(key));
        Assert.Equal((0, "v", ""), await _skv.RunAsync("get", key));
    }

    /// <summary>What the first released program printed for them.</summary>
    [Fact]
    public async Task Released_command_lines_print_and_end_as_they_did()
    {
        var url = _store.Address.ToString();
        _skv.Write("value", "from a file");
        (string Line, int Code, string Output)[] lines =
        [
            ("get k", 1, ""),
            ("put k one", 0, "1\n"),
            ("put k -f value", 0, "2\n"),
            ("get k --read eventual", 0, "from a file"),
            ("append k --file value", 0, "3\n"),
            ("get --key64 aw --read bounded --max-staleness 5s", 0, "from a filefrom a file"),
            ("cas k two --if-revision 3", 0, "4\n"),
            ("cas k three --if-value one", 9, ""),
            ("cas k three --if-absent", 9, ""),
            ("cas k foo --if-value64 dHdv --timeout 5s", 0, "5\n"),
            ("puthash k bar --idempotency-key once", 0, "foo"),
            ("get k", 0, "3214735720"),
            ("delete k", 0, "7\n"),
            ("delete k", 1, ""),
            ("get k --read bounded", 3, ""),
            ("put", 2, ""),
            ("put k v --if-absent", 2, ""),
            ("nodes --address " + url, 0, $"{"NODE",-12}{"HTTP",-24}{"REMOTING",-24}REACHABLE\n{"n1",-12}{HostAndPort,-24}{"-",-24}yes, answered this\n"),
            ("leave g1", 3, ""),
            ("get k -a http://127.0.0.1:1", 4, ""),
            ("put k v -a http://127.0.0.1:1", 4, ""),
            ("status -a http://127.0.0.1:1", 4, ""),
        ];

        foreach (var (line, code, output) in lines)
        {
            var ended = await _skv.RunAsync(line.Contains(" -a ", StringComparison.Ordinal) ? line.Split(' ') : [.. line.Split(' '), "-a", url]);
            Assert.Equal((line, code, output), (line, ended.Code, ended.Output));
        }
    }

    [Fact]
    public async Task A_counter_counts_by_one_unless_told_otherwise_and_prints_the_sum()
    {
        Assert.Equal((0, "1\n", ""), await _skv.RunAsync("increment", "visits", "-a", HostAndPort));
        Assert.Equal((0, "-11\n", ""), await _skv.RunAsync("increment", "visits", "-12", "-a", HostAndPort));
        Assert.Equal(2, (await _skv.RunAsync("increment", "visits", "x", "-a", HostAndPort)).Code);
        _store.Put("name", "dave");
        Assert.Equal(
            (
                3, "",
                "skv: The value is not a number: "
                + "the key's value is 'dave', which is not a signed 64-bit decimal integer; "
                + "nothing was changed\n"),
            await _skv.RunAsync("increment", "name", "-a", HostAndPort));
    }

    /// <summary>The store's time stands still.</summary>
    [Fact]
    public async Task A_key_stays_for_as_long_as_it_was_said_last()
    {
        (string Line, int Code, string Output)[] lines =
        [
            ("put k one --expires-after 10m", 0, "1\n"),
            ("get k --with-expiry", 0, "600000ms\none"),
            ("expire k 2h", 0, "2\n"),
            ("get k --with-revision --with-expiry", 0, "2\n7200000ms\none"),
            ("expire k never", 0, "3\n"),
            ("get k --with-expiry", 0, "never\none"),
            ("cas k two --if-revision 3 --expires-after 7d", 0, "4\n"),
            ("get k --with-expiry", 0, "604800000ms\ntwo"),
            ("expire absent 10m", 1, ""),
        ];
        foreach (var (line, code, output) in lines)
        {
            var ended = await _skv.RunAsync(line.Split(' '));
            Assert.Equal((line, code, output), (line, ended.Code, ended.Output));
        }

        Assert.Equal(
            (2, "",
                "skv: --expires-after takes a whole number with a unit, from 1ms to 36525d, such as 30s, "
                + "10m, 1h30m or 7d, not '10'.\n"),
            await _skv.RunAsync("put", "k", "three", "--expires-after", "10"));
        Assert.Equal("two@v4", _store.Text("k"));
    }

    /// <summary>As an editor on Windows saves it, and as a pipe gives it.</summary>
    [SkippableFact]
    public async Task A_batch_is_read_as_people_save_it_and_ends_as_its_first_failure_would()
    {
        const string Text = "[\r\n{\"op\":\"increment\",\"key\":\"ключ\"},\r\n{\"op\":\"get\",\"key\":\"ключ\"}\r\n]\r\n";
        File.WriteAllText(Path.Combine(_skv.Folder, "utf16"), Text, Encoding.Unicode);
        File.WriteAllText(Path.Combine(_skv.Folder, "utf8"), Text, new UTF8Encoding(true));

        Assert.Equal((0, "[\n{\"revision\":1,\"value\":\"1\"},\n{\"revision\":1,\"value\":\"1\"}\n]\n", ""), await _skv.RunAsync("batch", "--file", "utf16", "-a", HostAndPort));
        Assert.Equal((0, "[\n{\"revision\":2,\"value\":\"2\"},\n{\"revision\":2,\"value\":\"2\"}\n]\n", ""), await _skv.BashAsync($"skv batch -a {HostAndPort} < utf8"));
        var absent = await _skv.BashAsync($"echo '[{{\"op\":\"get\",\"key\":\"k\"}},{{\"op\":\"put\",\"key\":\"k\",\"value\":\"v\"}}]' | skv batch -a {HostAndPort}");
        Assert.Equal((1, "v"), (absent.Code, _store.Text("k").Split('@')[0]));
        Assert.Equal(
            (2, "",
                "skv: Operation 1 has no op; "
                + "the valid ops are get, put, append, increment, puthash, expire, delete, get-and-delete "
                + "and overwrite.\n"),
            await _skv.BashAsync("echo '[{}]' | skv batch"));
    }

    /// <summary>The exit code tells a script which list was done.</summary>
    [SkippableFact]
    public async Task A_transaction_is_read_as_people_save_it_and_ends_with_what_was_done()
    {
        _store.Region = new KvTestRegion();
        const string Text = "{\r\n\"if\":[{\"key\":\"ключ\",\"ifAbsent\":true}],\r\n\"then\":[{\"op\":\"put\",\"key\":\"ключ\",\"value\":\"v\"}],\r\n\"else\":[{\"op\":\"get\",\"key\":\"ключ\"}]\r\n}\r\n";
        File.WriteAllText(Path.Combine(_skv.Folder, "utf16"), Text, Encoding.Unicode);
        File.WriteAllText(Path.Combine(_skv.Folder, "utf8"), Text, new UTF8Encoding(true));

        Assert.Equal((0, "{\"held\":true,\"replies\":[\n{\"revision\":1}\n]}\n", ""), await _skv.RunAsync("transaction", "--file", "utf16"));
        Assert.Equal((9, "{\"held\":false,\"conflict\":\"ключ\",\"replies\":[\n{\"revision\":1,\"value\":\"v\"}\n]}\n", ""), await _skv.BashAsync("skv txn < utf8"));
        Assert.Equal(
            (
                3, "",
                "skv: name: The value is not a number: the key's value is 'dave', "
                + "which is not a signed 64-bit decimal integer; nothing was changed\n"),
            await _skv.BashAsync("skv put name dave > /dev/null; echo '{\"then\":[{\"op\":\"increment\",\"key\":\"name\"}]}' | skv txn"));
        Assert.Equal(
            (2, "", "skv: The transaction has the unknown field 'when'; the valid fields are if, then and else.\n"),
            await _skv.BashAsync("echo '{\"when\":[]}' | skv txn"));
    }

    [SkippableFact]
    public async Task A_revision_goes_from_get_to_cas_with_the_value_that_it_belongs_to()
    {
        _store.Put("k", "line one\nline two");

        var changed = await _skv.BashAsync("{ read -r revision; value=$(cat); } < <(skv get k --with-revision); skv cas k \"$value!\" --if-revision $revision");

        Assert.Equal((0, "2\n", ""), changed);
        Assert.Equal("line one\nline two!@v2", _store.Text("k"));
    }

    [Fact]
    public async Task An_option_goes_before_the_environment_and_a_wrong_variable_is_named()
    {
        _store.Put("k", "v");
        _skv.Environment["SKV_ADDRESS"] = "nowhere";

        Assert.Equal((0, "v", ""), await _skv.RunAsync("get", "k", "-a", HostAndPort));
        Assert.Equal((2, "", "skv: 'nowhere' (from SKV_ADDRESS) is not an address of the form host:port or http://host:port.\n"), await _skv.RunAsync("get", "k"));
    }

    /// <summary>They show the way out of a network; nodes are inside.</summary>
    [Fact]
    public async Task Proxy_variables_are_for_others()
    {
        _skv.Environment["HTTP_PROXY"] = _skv.Environment["http_proxy"] = _skv.Environment["ALL_PROXY"] = "http://127.0.0.1:1";
        _store.Put("k", "v");

        Assert.Equal((0, "v", ""), await _skv.RunAsync("get", "k"));
        Assert.Equal(0, (await _skv.RunAsync("backup", "--out", "b")).Code);
        Assert.Equal(4, (await _skv.RunAsync("get", "k", "--proxy", "127.0.0.1:1")).Code);
    }

    [SkippableTheory, InlineData("get k"), InlineData("put k v"), InlineData("status"), InlineData("health")]
    public async Task Output_into_a_full_disk_is_one_line_and_an_exit_code_of_its_own(string line)
    {
        _store.Put("k", "v");

        var (code, _, error) = await _skv.BashAsync($"skv {line} > /dev/full");

        Assert.Equal(11, code);
        Assert.Matches("^skv: The command was carried out, but its result cannot be written to standard output: [^\n]+\n$", error);
    }

    [Fact]
    public async Task A_write_without_an_answer_keeps_to_its_time_and_says_what_to_do()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        string[] put = ["put", "k", "v", "--idempotency-key", "once", "-a", $"{silent.LocalEndpoint}"];

        // The margin is for the program's start on a busy machine, and is less than its default timeout.
        var (ended, seconds) = await ShortTimeout.RunAsync(
            async timeout => (
                Run: await _skv.RunAsync([.. put, "--timeout", ShortTimeout.AsOption(timeout)])
                    .WaitAsync(timeout + TimeSpan.FromSeconds(12)),
                timeout.TotalSeconds),
            wasTooShort: write => write.Run.Code == 4 && ShortTimeout.IsSilence(write.Run.Error));

        Assert.Equal(
            (5, "", $"skv: The write may or may not have been applied: no node confirmed it within {seconds} s. "
                + "'skv health' shows what is wrong. "
                + "To retry without the risk of writing twice, run the same command with --idempotency-key once\n"),
            ended);
    }

    /// <summary>Whoever interrupts a write has to be able to ask what became of it.</summary>
    [SkippableFact]
    public async Task A_write_that_is_interrupted_names_its_key_and_ends_as_interrupted()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "it sends the signals of Linux");
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var process = _skv.Start("put", "k", "v", "-a", $"{silent.LocalEndpoint}");
        using var client = await silent.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromSeconds(20));
        var bytes = new byte[4096];
        var request = "";
        while (!request.EndsWith("\r\n\r\nv", StringComparison.Ordinal))
        {
            request += Encoding.ASCII.GetString(bytes, 0, await client.GetStream().ReadAsync(bytes));
        }

        Signals.Send(process.Id, Signals.Interrupt);
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(130, process.ExitCode);
        var key = request.Split("Idempotency-Key: ")[1].Split("\r\n")[0];
        Assert.Matches(
            $"Interrupted.*may or may not.*--idempotency-key {key}", await process.StandardError.ReadToEndAsync());
    }

    [Theory]
    [InlineData("set a b", "skv: There is no verb 'set'. Did you mean put?\nSee 'skv --help'.\n")]
    [InlineData("del a", "skv: There is no verb 'del'. Did you mean delete?\nSee 'skv --help'.\n")]
    [InlineData("stauts", "skv: There is no verb 'stauts'. Did you mean status?\nSee 'skv --help'.\n")]
    [InlineData("put", "skv: Required argument 'key' missing for command: 'put'.\nSee 'skv put --help'.\n")]
    [InlineData("up --nodes x", "skv: --nodes takes a whole number from 1 to 9, not 'x'.\nSee 'skv up --help'.\n")]
    [InlineData("query x", "skv: query takes a whole number from 0, not 'x'.\nSee 'skv query --help'.\n")]
    public async Task A_usage_error_is_the_line_that_matters_and_where_help_is(string line, string error) =>
        Assert.Equal((2, "", error), await _skv.RunAsync(line.Split(' ')));

    [Fact]
    public async Task Help_is_asked_for_in_either_way()
    {
        var help = await _skv.RunAsync("put", "--help");

        Assert.Equal((0, ""), (help.Code, help.Error));
        Assert.Contains("--idempotency-key", help.Output, StringComparison.Ordinal);
        Assert.Equal(help, await _skv.RunAsync("help", "put"));
        Assert.Matches("(?m)^  put <key> <value> <more> {2,20}Set a key's value", (await _skv.RunAsync("help")).Output);
    }

    /// <summary>Where the shell is installed.</summary>
    [SkippableTheory, InlineData("put k --file va", "value"), InlineData("get k --read e", "eventual"), InlineData("repair da", "data/")]
    [InlineData("auth provider set --iss", "--issuer")]
    public async Task Fish_completes_as_well(string words, string completed)
    {
        Skip.IfNot(File.Exists("/usr/bin/fish"), "fish is not installed");
        _skv.Write("value", "");
        Directory.CreateDirectory(Path.Combine(_skv.Folder, "data"));

        var (code, output, error) = await _skv.BashAsync($"skv completion fish > skv.fish; fish --no-config -c 'source skv.fish; complete -C \"skv {words}\"'");

        Assert.Equal((0, completed, ""), (code, output.Split('\t')[0].Trim(), error));
    }

    /// <summary>Where the shell is installed: its completion runs on a terminal only, so that here it reads the script, and has a function for the program.</summary>
    [SkippableFact]
    public async Task Zsh_takes_its_script()
    {
        Skip.IfNot(File.Exists("/usr/bin/zsh"), "zsh is not installed");

        var ended = await _skv.BashAsync("skv completion zsh > skv.zsh; zsh -f -c 'autoload -U compinit; compinit -u -D; source ./skv.zsh; echo $_comps[skv]'");

        Assert.Equal((0, "_skv\n", ""), ended);
    }

    [SkippableTheory]
    [InlineData("skv pu", "put put-many puthash")]
    [InlineData("skv get --max", "--max-staleness")]
    [InlineData("skv get k --read e", "eventual")]
    [InlineData("skv put k --file va", "value")]
    [InlineData("skv bench --op ''", "get mixed put")]
    [InlineData("skv completion ''", "bash fish zsh")]
    [InlineData("skv repair da", "data")]
    [InlineData("skv auth provider ''", "set remove"), InlineData("skv role grant shop --wr", "--write --write-journal --write-collection --write-queue")]
    public async Task Bash_completes_verbs_options_values_and_files(string words, string completed)
    {
        _skv.Write("value", "");
        Directory.CreateDirectory(Path.Combine(_skv.Folder, "data"));

        var (code, output, error) = await _skv.BashAsync(
            $"source <(skv completion bash); complete -p skv >&2; COMP_WORDS=({words}); COMP_CWORD=$(( ${{#COMP_WORDS[@]}} - 1 )); _skv; echo ${{COMPREPLY[@]}}");

        Assert.Equal((0, completed + "\n", "complete -o filenames -F _skv skv\n"), (code, output, error));
    }
}
