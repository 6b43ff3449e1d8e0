using System.Text.Json;

namespace AspireElection.Workers;

/// <summary>What workers answer of their members while one of them is killed.</summary>
public sealed class MembersTests
{
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task A_killed_leader_is_never_a_second_one_and_goes_after_the_node_timeout()
    {
        using var folder = new LockFolder();
        using var http = new HttpClient();
        await using var workers = new WorkerProcesses();
        for (var number = 1; number <= 3; number++)
            workers.Add(new WorkerProcess($"--lock-dir \"{folder.Path}\" --node-id n{number} --lease-duration 1s --node-timeout 3s"));
        await Task.WhenAll(workers.Select(w => w.ListensAsync()));
        // On a busy machine the first to lead may have lost the seat already.
        var leads = -1;
        await Wait.UntilAsync(
            async () =>
            {
                var answers = await Task.WhenAll(workers.Select(AskAsync));
                leads = Array.FindIndex(answers, a => a.GetProperty("isLeader").GetBoolean());
                return leads >= 0 && answers.All(a => a.GetProperty("members").GetArrayLength() == 3 && a.GetProperty("leader").ValueKind == JsonValueKind.Object);
            },
            "each sees three and a leader",
            workers.Printed);
        var dead = workers[leads];
        var name = $"n{leads + 1}";
        workers.Remove(dead);
        await dead.DisposeAsync();
        // How soon after the timeout it goes depends on the machine: MemberHeartbeatTests bound that in simulated time.
        var heardAt = DateTimeOffset.MinValue;
        await Wait.UntilAsync(
            async () =>
            {
                var answers = await Task.WhenAll(workers.Select(AskAsync));
                Assert.All(answers, FitsTogether);
                var listed = answers.SelectMany(a => a.GetProperty("members").EnumerateArray()).Where(m => m.GetProperty("nodeId").GetString() == name).ToList();
                heardAt = listed.Select(m => m.GetProperty("lastHeartbeat").GetDateTimeOffset()).Append(heardAt).Max();
                Assert.True(listed.Count == answers.Length || DateTimeOffset.UtcNow - heardAt > NodeTimeout, $"{name}, heard at {heardAt:O}, went too soon");
                return listed.Count == 0;
            },
            $"{name} is off both lists",
            workers.Printed);

        async Task<JsonElement> AskAsync(WorkerProcess worker)
        {
            using var answer = JsonDocument.Parse(await http.GetByteArrayAsync(new Uri($"{worker.Address}/election")));
            return answer.RootElement[0].Clone();
        }
    }

    private static void FitsTogether(JsonElement answer)
    {
        var leader = answer.GetProperty("leader") is { ValueKind: JsonValueKind.Object } seen ? seen.GetProperty("nodeId").GetString() : null;
        var (self, leads) = (answer.GetProperty("nodeId").GetString(), answer.GetProperty("isLeader").GetBoolean());
        Assert.True(leads == (answer.GetProperty("role").GetString() == "leader") && leads == (leader == self), $"{answer}");
        foreach (var member in answer.GetProperty("members").EnumerateArray())
            Assert.True(member.GetProperty("role").GetString() == "leader" == (member.GetProperty("nodeId").GetString() == leader), $"{answer}");
    }
}
